// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which a client remembers its entries. A client works without it, so a failure is only
 * logged.
 *
 * @param owner the address that the user gave. The entries of another address may belong to another
 *     mesh, and must not get this client's key.
 */
record EntryFile(Path path, String owner) {
  private static final Logger log = LoggerFactory.getLogger(EntryFile.class);
  private static final long MAX_BYTES = 1 << 20;
  private static final String MARK = "# The entry nodes that were learned from ";

  private String header() {
    return MARK + owner + "\n";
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
