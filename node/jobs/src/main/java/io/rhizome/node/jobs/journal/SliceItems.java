// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.store.FilePieces;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;

/**
 * Reads a slice's items one at a time, because together they may not fit in memory. Blocks on disk.
 * Not thread-safe.
 */
public final class SliceItems implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final DataInputStream in;
  private long left;

  /**
   * Reads the range [from, end) in the format of {@link ItemsFile}. Takes ownership of the file.
   */
  SliceItems(FileChannel file, long from, long end) throws IOException {
    this.in =
        new DataInputStream(
            new BufferedInputStream(FilePieces.input(file.position(from)), BUFFER_BYTES));
    this.left = end - from;
  }

  /**
   * Returns the next item.
   *
   * @throws IOException if there is none
   */
  public byte[] next() throws IOException {
    byte[] item = new byte[nextLength()];
    in.readFully(item);
    return item;
  }

  /** Returns up to {@code most} leading bytes of the next item, and skips its rest. */
  byte[] nextStart(int most) throws IOException {
    int length = nextLength();
    byte[] start = new byte[Math.min(length, most)];
    in.readFully(start);
    in.skipNBytes(length - start.length);
    return start;
  }

  private int nextLength() throws IOException {
    int length = left < ItemsFile.LENGTH_BYTES ? -1 : in.readInt();
    left -= ItemsFile.LENGTH_BYTES;
    if (length < 0 || length > left) {
      throw new IOException("the slice ends within an item");
    }
    left -= length;
    return length;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
