// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles.format;

import io.rhizome.store.Digest;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/**
 * Splits a bundle's file into its head, its body and its checksum, piece by piece and in constant
 * memory. It needs no key. The checksum finds damage, and proves nothing else. Not thread-safe.
 */
public final class BundleReader {
  private final BundleHead head;
  private final MessageDigest sha256 = Digest.newSha256();
  private final ByteBuffer checksum = ByteBuffer.allocate(Digest.BYTES);
  private long bodyLeft;

  /** Consumes the head from the first piece; see {@link BundleHead#read}. */
  public BundleReader(ByteBuffer first) throws BundleException {
    ByteBuffer start = first.duplicate();
    head = BundleHead.read(first);
    sha256.update(start.limit(first.position()));
    bodyLeft = head.bodyBytes();
  }

  public BundleHead head() {
    return head;
  }

  /** Consumes a piece, and returns the part of it that belongs to the body. */
  public ByteBuffer next(ByteBuffer piece) throws BundleException {
    ByteBuffer body = take(piece, bodyLeft);
    bodyLeft -= body.remaining();
    sha256.update(body.duplicate());
    if (piece.remaining() > checksum.remaining()) {
      throw BundleException.damaged("it is longer than its " + head.fileBytes() + " bytes");
    }
    checksum.put(piece);
    return body;
  }

  /** Throws unless the file was whole. */
  public void finish() throws BundleException {
    long missing = bodyLeft + checksum.remaining();
    if (missing > 0) {
      throw BundleException.cut(head.fileBytes() - missing, head.fileBytes());
    }
    if (!MessageDigest.isEqual(checksum.array(), sha256.digest())) {
      throw BundleException.damaged("it does not match its checksum");
    }
  }

  /** Consumes and returns up to so many bytes of a buffer. */
  public static ByteBuffer take(ByteBuffer from, long mostBytes) {
    int length = (int) Math.min(mostBytes, from.remaining());
    ByteBuffer taken = from.slice(from.position(), length);
    from.position(from.position() + length);
    return taken;
  }
}
