// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A list of chunks, each stored as its difference from the one before: the lengths of the common
 * start and end, and the bytes between. The events of a stream differ in little but their token, so
 * one of 250 bytes takes about 16. Not thread-safe.
 */
final class PackedChunks {
  private static final int LENGTHS_BYTES = 3 * Integer.BYTES;
  private static final byte[] NOTHING = {};

  private ByteBuffer packed = ByteBuffer.wrap(NOTHING);
  private byte[] last = NOTHING;
  private int unpackedBytes;

  /** Appends a chunk. Nobody may write to it afterwards. */
  void add(byte[] chunk) {
    int mismatch = Arrays.mismatch(last, chunk);
    int start = mismatch < 0 ? chunk.length : mismatch;
    int maxEnd = Math.min(last.length, chunk.length) - start;
    int end = 0;
    while (end < maxEnd && last[last.length - 1 - end] == chunk[chunk.length - 1 - end]) {
      end++;
    }
    int between = chunk.length - start - end;
    if (packed.remaining() < LENGTHS_BYTES + between) {
      int needed = packed.position() + LENGTHS_BYTES + between;
      packed = ByteBuffer.allocate(needed + needed / 2).put(packed.flip());
    }
    packed.putInt(start).putInt(between).putInt(end).put(chunk, start, between);
    last = chunk;
    unpackedBytes += chunk.length;
  }

  /** Returns all chunks in their order. */
  List<byte[]> unpack() {
    List<byte[]> chunks = new ArrayList<>();
    ByteBuffer rest = packed.duplicate().flip();
    byte[] before = NOTHING;
    while (rest.hasRemaining()) {
      int start = rest.getInt();
      int between = rest.getInt();
      int end = rest.getInt();
      byte[] chunk = Arrays.copyOf(before, start + between + end);
      rest.get(chunk, start, between);
      System.arraycopy(before, before.length - end, chunk, start + between, end);
      chunks.add(chunk);
      before = chunk;
    }
    return chunks;
  }

  /** The sum of the chunks' lengths. */
  int unpackedBytes() {
    return unpackedBytes;
  }

  /** The memory that the list takes. */
  int memoryBytes() {
    return packed.capacity() + last.length;
  }
}
