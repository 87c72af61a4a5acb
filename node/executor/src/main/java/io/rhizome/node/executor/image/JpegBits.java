// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads the Huffman-coded data of one JPEG scan (ITU-T T.81, F.2.2). Not thread-safe. */
final class JpegBits {
  private static final int MAX_CODE_BITS = 16;

  private final ByteBuffer in;
  private int current;
  private int left;

  /** A Huffman table: the number of codes of each length, and their symbols in order. */
  static final class Table {
    private final byte[] counts = new byte[MAX_CODE_BITS];
    private final byte[] symbols;

    Table(ByteBuffer segment) {
      segment.get(counts);
      int total = 0;
      for (byte count : counts) {
        total += count & 0xff;
      }
      symbols = new byte[total];
      segment.get(symbols);
    }
  }

  JpegBits(ByteBuffer in) {
    this.in = in;
  }

  int unsigned(int count) throws IOException {
    int value = 0;
    for (int i = 0; i < count; i++) {
      if (left == 0) {
        current = in.get();
        left = Byte.SIZE;
        if (current == -1 && in.get() != 0) {
          throw new IOException("a scan ends early");
        }
      }
      left--;
      value = value << 1 | (current >> left & 1);
    }
    return value;
  }

  /** Reads a number of that many bits. Those that begin with 0 are negative. */
  int signed(int count) throws IOException {
    int value = unsigned(count);
    return count == 0 || value >> (count - 1) != 0 ? value : value + 1 - (1 << count);
  }

  int symbol(Table table) throws IOException {
    int rank = 0;
    int shorter = 0;
    for (byte codes : table.counts) {
      int count = codes & 0xff;
      rank = rank << 1 | unsigned(1);
      if (rank < count) {
        return table.symbols[shorter + rank] & 0xff;
      }
      rank -= count;
      shorter += count;
    }
    throw new IOException("a code is not in its table");
  }

  /** Skips to the byte after a restart marker. */
  void restart() throws IOException {
    left = 0;
    if ((in.getShort() & 0xfff8) != 0xffd0) {
      throw new IOException("a restart marker is missing");
    }
  }
}
