// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.bundle;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.bundles.format.BundleReader;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.BundleHeader;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** Reads a bundle's file piece by piece. Its errors name the file. */
final class BundleFile implements AutoCloseable {
  private final Path path;
  private final InputStream in;

  BundleFile(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      throw new ConfigException(path + ": is a directory; name the bundle's file");
    }
    this.path = path;
    in = Files.newInputStream(path);
  }

  /** Returns the next piece; empty at the end. */
  byte[] next() throws IOException {
    try {
      return in.readNBytes(BundleHead.PIECE_BYTES);
    } catch (IOException e) {
      throw new IOException("cannot read %s: %s".formatted(path, e.getMessage()), e);
    }
  }

  /** Reads the head from the first piece, and compares it with the size of the file. */
  BundleReader begin(ByteBuffer first) throws IOException, BundleException {
    BundleReader reader = new BundleReader(first);
    if (Files.isRegularFile(path) && Files.size(path) < reader.head().fileBytes()) {
      throw BundleException.cut(Files.size(path), reader.head().fileBytes());
    }
    return reader;
  }

  static ConfigException refusal(Path path, BundleException why) {
    return new ConfigException(path + ": " + why.getMessage(), why);
  }

  /** Prints what anyone can read of a bundle. */
  static void describe(Path path, BundleHead head, boolean json, PrintWriter out) {
    BundleHeader header = head.header();
    String written = Instant.ofEpochSecond(header.getWrittenMillis() / 1_000).toString();
    if (json) {
      ObjectNode all =
          Json.MAPPER
              .createObjectNode()
              .put("file", path.toString())
              .put("id", head.id())
              .put("bytes", head.fileBytes())
              .put("mesh", header.getMesh())
              .put("site", header.getSite())
              .put("written", written)
              .put("signer", head.signer().toString())
              .put("policy_version", header.getPolicyVersion());
      header.getItemsList().forEach(all.putArray("items")::add);
      out.println(Json.document(all));
      return;
    }
    out.println(
        "%s: bundle %s for site %s, written %s by operator %s, %d bytes"
            .formatted(
                path,
                head.id(),
                header.getSite(),
                written,
                head.signer().shortName(),
                head.fileBytes()));
    out.println("  policy version " + header.getPolicyVersion() + ", and all revocations");
    header.getItemsList().forEach(item -> out.println("  " + item));
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
