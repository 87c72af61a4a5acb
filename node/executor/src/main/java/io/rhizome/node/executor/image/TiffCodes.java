// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Measures the LZW data of a TIFF. ImageIO's reader goes on after a strip is full, so a small image
 * could make it expand gigabytes.
 */
final class TiffCodes {
  private static final int CLEAR = 256;
  private static final int END = 257;
  private static final int MAX_CODES = 1 << 12;

  private final boolean lowestBitFirst;

  /** The number of bytes that each code stands for. */
  private final int[] lengths = new int[MAX_CODES];

  TiffCodes(boolean lowestBitFirst) {
    this.lowestBitFirst = lowestBitFirst;
    Arrays.fill(lengths, 1);
  }

  /** Returns the number of bytes that a strip or tile expands to. */
  long expandedBytes(ByteBuffer coded) {
    long total = 0;
    int nextFree = END + 1;
    int previousLength = 1; // The reader begins as if after a single byte.
    int bits = 0;
    int bitCount = 0;
    while (coded.hasRemaining()) {
      int next = coded.get() & 0xff;
      bits = bits << Byte.SIZE | (lowestBitFirst ? Integer.reverse(next) >>> 24 : next);
      bitCount += Byte.SIZE;
      // Codes widen one entry earlier than in a GIF.
      int width =
          Integer.SIZE - Integer.numberOfLeadingZeros(Math.min(nextFree + 1, MAX_CODES - 1));
      if (bitCount < width) {
        continue;
      }
      bitCount -= width;
      int code = (bits >> bitCount) & ((1 << width) - 1);
      if (code == END) {
        break;
      }
      if (code == CLEAR) {
        nextFree = END + 1;
        previousLength = 0;
      } else {
        if (previousLength > 0 && nextFree < MAX_CODES) {
          lengths[nextFree++] = previousLength + 1;
        }
        previousLength = lengths[Math.min(code, nextFree - 1)];
        total += previousLength;
      }
    }
    return total;
  }
}
