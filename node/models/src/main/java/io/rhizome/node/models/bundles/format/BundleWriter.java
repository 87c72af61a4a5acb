// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles.format;

import io.rhizome.store.Digest;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;

/** Writes what a {@link BundleReader} reads. Not thread-safe. */
public final class BundleWriter {
  private final BundleHead head;
  private final OutputStream out;
  private final MessageDigest sha256 = Digest.newSha256();
  private long writtenBytes;

  /** Writes the head. The caller closes the stream. */
  public BundleWriter(BundleHead head, OutputStream out) throws IOException {
    this.head = head;
    this.out = out;
    write(head.encode());
  }

  /** Adds bytes of the body. */
  public void write(byte[] bytes) throws IOException {
    sha256.update(bytes);
    out.write(bytes);
    writtenBytes += bytes.length;
  }

  public long writtenBytes() {
    return writtenBytes;
  }

  /** Adds the checksum. Throws unless the body has the size that the header gives. */
  public void finish() throws IOException {
    if (writtenBytes != head.headBytes() + head.bodyBytes()) {
      throw new IOException(
          "the bundle's body has %d bytes, and its header says %d"
              .formatted(writtenBytes - head.headBytes(), head.bodyBytes()));
    }
    out.write(sha256.digest());
  }
}
