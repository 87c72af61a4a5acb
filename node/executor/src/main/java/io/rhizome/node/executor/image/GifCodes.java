// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Expands the LZW codes of a GIF's frame, only as far as pixels are asked for. Not thread-safe. */
final class GifCodes {
  private static final int MAX_CODES = 1 << 12;
  private static final int NONE = -1;

  private final ByteBuffer in;

  /**
   * The code that empties the table. Lower codes are single pixels, and the next ends the frame.
   */
  private final int clear;

  /** Each code of the table stands for the pixels of an earlier code, and one more. */
  private final int[] prefixes = new int[MAX_CODES];

  private final byte[] suffixes = new byte[MAX_CODES];

  /** The unread pixels of the last code, with the next one on top. */
  private final byte[] stack = new byte[MAX_CODES];

  private int stacked;
  private int nextFree;
  private int previous = NONE;
  private byte firstOfPrevious;
  private int blockBytesLeft;
  private int bits;
  private int bitCount;

  GifCodes(ByteBuffer in) throws IOException {
    this.in = in;
    int depth = nextByte();
    if (depth < 2 || 1 << Math.min(depth, Short.SIZE) >= MAX_CODES) {
      throw new IOException("its pixels have %d bits".formatted(depth));
    }
    clear = 1 << depth;
    nextFree = clear + 2;
  }

  void read(byte[] into, int offset, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      while (stacked == 0) {
        expand(nextCode());
      }
      into[offset + i] = stack[--stacked];
    }
  }

  private void expand(int code) throws IOException {
    if (code == clear) {
      nextFree = clear + 2;
      previous = NONE;
      return;
    }
    if (code == clear + 1 || code > (previous == NONE ? clear : nextFree)) {
      throw new IOException("a code stands for no pixels");
    }
    int rest = code;
    if (code == nextFree) {
      // The code names the entry that it is about to create.
      stack[stacked++] = firstOfPrevious;
      rest = previous;
    }
    for (; rest > clear; rest = prefixes[rest]) {
      stack[stacked++] = suffixes[rest];
    }
    stack[stacked++] = (byte) rest;
    if (previous != NONE && nextFree < MAX_CODES) {
      prefixes[nextFree] = previous;
      suffixes[nextFree++] = (byte) rest;
    }
    previous = code;
    firstOfPrevious = (byte) rest;
  }

  private int nextCode() throws IOException {
    int length = Integer.SIZE - Integer.numberOfLeadingZeros(Math.min(nextFree, MAX_CODES - 1));
    for (; bitCount < length; bitCount += Byte.SIZE) {
      if (blockBytesLeft == 0) {
        blockBytesLeft = nextByte();
      }
      if (blockBytesLeft-- == 0) {
        throw new IOException("its frame ends early");
      }
      bits |= nextByte() << bitCount;
    }
    int code = bits & ((1 << length) - 1);
    bits >>>= length;
    bitCount -= length;
    return code;
  }

  private int nextByte() throws IOException {
    if (!in.hasRemaining()) {
      throw new IOException("it ends early");
    }
    return in.get() & 0xff;
  }
}
