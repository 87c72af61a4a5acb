// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.rhizome.client.calls.Credentials;
import io.rhizome.store.Digest;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which a client remembers its entries. A client works without it, so a failure is only
 * logged.
 *
 * @param address the address that the user gave
 * @param credentials tell meshes apart that use the same address. The entries of another mesh must
 *     not get this client's key.
 */
record EntryFile(Path path, String address, Credentials credentials) {
  private static final Logger log = LoggerFactory.getLogger(EntryFile.class);
  private static final long MAX_BYTES = 1 << 20;
  private static final String MARK = "# The entry nodes that were learned from ";

  private String header() throws IOException {
    return MARK + address + " of the mesh " + Digest.sha256(mesh()) + "\n";
  }

  /** Identifies the mesh by its CA, else by its nodes' keys, else by the id of the API key. */
  private byte[] mesh() throws IOException {
    Path authority = credentials.known().authority();
    if (authority != null) {
      return Files.readAllBytes(authority);
    }
    String key = credentials.apiKey();
    String text =
        credentials.known().isEmpty()
            ? key.substring(0, key.lastIndexOf('.') + 1)
            : new TreeSet<>(credentials.known().keys()).toString();
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Reads the file if it exists. Throws if it holds something else, so as not to overwrite it. */
  void loadInto(KnownEntries entries) throws IOException {
    if (!Files.exists(path) || (Files.isRegularFile(path) && Files.size(path) == 0)) {
      return;
    }
    String text =
        Files.isRegularFile(path) && Files.size(path) <= MAX_BYTES
            ? new String(Files.readAllBytes(path), StandardCharsets.UTF_8)
            : "";
    if (!text.startsWith(MARK)) {
      throw new IOException(path + " is not a file of entry nodes; remove it, or name another");
    }
    try {
      if (text.startsWith(header())) {
        entries.restore(text);
      } else if (text.startsWith(MARK + address + "\n") && !credentials.known().isEmpty()) {
        // Release 0.3 did not name the mesh, so only a trust anchor can vouch for these entries.
        entries.restore(text);
        entries.doubt();
      }
    } catch (IOException e) {
      log.warn("{} is damaged, and will be replaced: {}", path, e.getMessage());
    }
  }

  void save(String entries) {
    try {
      DurableFiles.replacePrivate(path.toAbsolutePath(), header() + entries);
    } catch (IOException e) {
      log.warn("the entry nodes cannot be saved in {}: {}", path, e.toString());
    }
  }
}
