// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static java.nio.file.StandardOpenOption.READ;

import java.io.DataInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * Reads and writes large arrays piece by piece. Java copies each transfer between the heap and a
 * file through a buffer of its size outside of the heap, and each thread keeps its buffer.
 */
public final class FilePieces {
  private static final int PIECE_BYTES = 64 << 10;

  private FilePieces() {}

  /** Writes the buffer's remaining bytes at the file's position. */
  public static void write(FileChannel file, ByteBuffer bytes) throws IOException {
    int end = bytes.limit();
    while (bytes.position() < end) {
      bytes.limit(Math.min(end, bytes.position() + PIECE_BYTES));
      file.write(bytes);
    }
    bytes.limit(end);
  }

  /** Writes the buffer's remaining bytes at an offset. May be called concurrently. */
  static void write(FileChannel file, ByteBuffer bytes, long offset) throws IOException {
    for (long at = offset; bytes.hasRemaining(); ) {
      int written = file.write(nextPiece(bytes), at);
      bytes.position(bytes.position() + written);
      at += written;
    }
  }

  /** Fills the buffer from an offset. Returns false if the file ends first. */
  static boolean read(FileChannel file, ByteBuffer into, long offset) throws IOException {
    for (long at = offset; into.hasRemaining(); ) {
      int read = file.read(nextPiece(into), at);
      if (read < 0) {
        return false;
      }
      into.position(into.position() + read);
      at += read;
    }
    return true;
  }

  private static ByteBuffer nextPiece(ByteBuffer bytes) {
    return bytes.slice(bytes.position(), Math.min(bytes.remaining(), PIECE_BYTES));
  }

  /** Returns a stream from the file's position. Closing the stream closes the file. */
  public static InputStream input(FileChannel file) {
    return new FilterInputStream(Channels.newInputStream(file)) {
      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        return super.read(into, offset, Math.min(length, PIECE_BYTES));
      }
    };
  }

  /** All bytes of a file. */
  public static byte[] readAll(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path, READ);
        DataInputStream in = new DataInputStream(input(file))) {
      byte[] all = new byte[Math.toIntExact(file.size())];
      in.readFully(all);
      return all;
    }
  }
}
