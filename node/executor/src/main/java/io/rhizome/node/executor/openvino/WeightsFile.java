// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Writes tensors one after another into a new file, each at an aligned offset. */
final class WeightsFile implements Closeable {
  private static final int ALIGNMENT = 64;

  /** The columns that are transposed together fill a few cache lines of each row. */
  private static final int BLOCK_COLUMNS = 64;

  /** The place of a tensor's elements in the file. */
  record Region(long offset, long bytes) {}

  private final FileChannel out;

  WeightsFile(Path file) throws IOException {
    out = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  Region add(ByteBuffer elements) throws IOException {
    long offset = align();
    write(elements.duplicate());
    return new Region(offset, elements.remaining());
  }

  /** Writes the transpose of an FP32 matrix in bfloat16. */
  Region addTransposedBfloat16(ByteBuffer elements, int rows, int columns) throws IOException {
    long offset = align();
    FloatBuffer matrix = elements.slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
    float[] line = new float[BLOCK_COLUMNS];
    short[] block = new short[Math.multiplyExact(BLOCK_COLUMNS, rows)];
    ByteBuffer bytes =
        ByteBuffer.allocate(Short.BYTES * block.length).order(ByteOrder.LITTLE_ENDIAN);
    for (int first = 0; first < columns; first += BLOCK_COLUMNS) {
      int count = Math.min(BLOCK_COLUMNS, columns - first);
      for (int row = 0; row < rows; row++) {
        matrix.get(row * columns + first, line, 0, count);
        for (int i = 0; i < count; i++) {
          block[i * rows + row] = toBfloat16(line[i]);
        }
      }
      bytes.clear().asShortBuffer().put(block, 0, count * rows);
      write(bytes.limit(Short.BYTES * count * rows));
    }
    return new Region(offset, out.position() - offset);
  }

  /** Rounds to the nearest value, and a tie to the even one. */
  static short toBfloat16(float value) {
    int bits = Float.floatToIntBits(value);
    return (short) ((bits + 0x7fff + ((bits >>> Short.SIZE) & 1)) >>> Short.SIZE);
  }

  private long align() throws IOException {
    write(ByteBuffer.allocate((int) (-out.position() & (ALIGNMENT - 1))));
    return out.position();
  }

  private void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      out.write(bytes);
    }
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
