// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.netty.buffer.ByteBuf;

/**
 * Follows the boundaries of the TLS records in a stream of bytes. A peer sends a record at once, so
 * a pause inside of one is the network's doing. Not thread-safe.
 */
final class TlsRecords {
  private static final int HEADER_BYTES = 5;
  private static final int FIRST_TYPE = 20;
  private static final int LAST_TYPE = 23;
  private static final int MAJOR_VERSION = 3;

  private long header;
  private int headerBytes;
  private int missingBytes;

  /** The bytes that the current record still lacks; 0 between records. */
  int missingBytes() {
    return missingBytes;
  }

  /** Takes the next bytes without consuming them. Skips a buffer that holds no TLS. */
  void onBytes(ByteBuf bytes) {
    int at = bytes.readerIndex();
    while (at < bytes.writerIndex()) {
      if (missingBytes > 0) {
        int skipped = Math.min(missingBytes, bytes.writerIndex() - at);
        missingBytes -= skipped;
        at += skipped;
      } else {
        header = header << Byte.SIZE | bytes.getUnsignedByte(at++);
        if (++headerBytes == HEADER_BYTES && !beginRecord()) {
          return;
        }
      }
    }
  }

  private boolean beginRecord() {
    int type = (int) (header >>> 32) & 0xff;
    int major = (int) (header >>> 24) & 0xff;
    boolean valid = type >= FIRST_TYPE && type <= LAST_TYPE && major == MAJOR_VERSION;
    missingBytes = valid ? (int) header & 0xffff : 0;
    headerBytes = 0;
    return valid;
  }
}
