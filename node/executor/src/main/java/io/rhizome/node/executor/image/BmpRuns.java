// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;

/**
 * Expands the run-length codes of a BMP, one pixel at a time. Skipped pixels have the palette's
 * first colour. Not thread-safe.
 */
final class BmpRuns {
  private static final int END_OF_ROW = 0;
  private static final int END_OF_IMAGE = 1;
  private static final int SKIP = 2;

  private final ByteBuffer in;
  private final int width;
  private final int depth;
  private long position;

  /** The pixels that the current code still stands for, and those that it has given. */
  private int left;

  private int given;

  /** The position of the code's pixels. All of a run are in one byte. */
  private int pixelsAt;

  private Code code = Code.SKIPPED;

  /** The pixels that codes have claimed since the row began, which may exceed its width. */
  private int column;

  private enum Code {
    RUN,
    LITERAL,
    SKIPPED
  }

  BmpRuns(ByteBuffer in, int width, int depth) {
    this.in = in;
    this.width = width;
    this.depth = depth;
  }

  /** Returns the next index into the palette. */
  int next() throws ImageException {
    while (left == 0) {
      readCode();
    }
    left--;
    position++;
    int bit = given++ * depth;
    if (code == Code.SKIPPED) {
      return 0;
    }
    int pixels = in.get(pixelsAt + (code == Code.LITERAL ? bit / Byte.SIZE : 0));
    return (pixels >> (Byte.SIZE - depth - bit % Byte.SIZE)) & ((1 << depth) - 1);
  }

  private void readCode() throws ImageException {
    int count = nextByte();
    pixelsAt = in.position();
    int kind = nextByte();
    given = 0;
    code = Code.SKIPPED;
    if (count > 0) {
      code = Code.RUN;
      left = Math.max(0, Math.min(count, width - column));
      column += left;
    } else if (kind == END_OF_ROW) {
      left = Math.floorMod(-position, width);
      column = 0;
    } else if (kind == END_OF_IMAGE) {
      throw new ImageException("a BMP that ends early");
    } else if (kind == SKIP) {
      left = nextByte() + nextByte() * width;
      column = Math.floorMod(position + left, width);
    } else {
      code = Code.LITERAL;
      left = kind;
      column += left;
      pixelsAt = in.position();
      int paddedBytes = EncodedImage.reduce(kind * depth, Short.SIZE) * Short.BYTES;
      in.position(Math.min(in.limit(), pixelsAt + paddedBytes));
    }
  }

  private int nextByte() throws ImageException {
    if (!in.hasRemaining()) {
      throw new ImageException("a BMP that ends early");
    }
    return in.get() & 0xff;
  }
}
