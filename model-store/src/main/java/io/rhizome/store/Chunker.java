// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.nio.ByteBuffer;

/**
 * Finds content-defined chunk boundaries with FastCDC and normalised chunking (Xia et al., USENIX
 * ATC 2016). An insertion moves only nearby boundaries, so similar files share chunks.
 *
 * <p>Chunks have {@link #MIN_BYTES} to {@link #MAX_BYTES}, typically {@link #TARGET_BYTES}; the
 * last may be shorter. Boundaries do not depend on how the input is split into buffers. Not
 * thread-safe.
 */
public final class Chunker {
  /** Minimum size of every chunk but the last: 256 KiB. */
  public static final int MIN_BYTES = 256 << 10;

  /** Target chunk size: 1 MiB. */
  public static final int TARGET_BYTES = 1 << 20;

  /** Maximum chunk size: 2 MiB, which easily fits in one message. */
  public static final int MAX_BYTES = 2 << 20;

  // The gear hash shifts left once per byte, so its upper bits depend on the last 64 bytes. A
  // boundary occurs if they are all zero. The probability per byte is 1 / (4 * TARGET_BYTES) below
  // the target size and 16 / TARGET_BYTES above it.
  private static final long RARE = -1L << (Long.SIZE - 22);
  private static final long LIKELY = -1L << (Long.SIZE - 16);
  private static final long[] GEAR = gear();

  private long hash;
  private int length;

  /**
   * Consumes bytes up to and including the end of the current chunk, or all of them.
   *
   * @return whether a chunk ends at the buffer's position now; the next call begins the next chunk
   */
  public boolean scanToBoundary(ByteBuffer bytes) {
    int skipped = Math.min(bytes.remaining(), Math.max(0, MIN_BYTES - 1 - length));
    bytes.position(bytes.position() + skipped);
    length += skipped;
    while (bytes.hasRemaining()) {
      hash = (hash << 1) + GEAR[bytes.get() & 0xff];
      length++;
      long mask = length < TARGET_BYTES ? RARE : LIKELY;
      if ((hash & mask) == 0 || length == MAX_BYTES) {
        hash = 0;
        length = 0;
        return true;
      }
    }
    return false;
  }

  /** Builds the gear table from the SHA-256 of each byte value, identically on every node. */
  private static long[] gear() {
    long[] gear = new long[256];
    for (int value = 0; value < gear.length; value++) {
      gear[value] = ByteBuffer.wrap(Digest.sha256(new byte[] {(byte) value}).bytes()).getLong();
    }
    return gear;
  }
}
