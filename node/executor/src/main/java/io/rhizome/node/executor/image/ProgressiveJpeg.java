// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.image.EncodedImage.reduce;
import static io.rhizome.node.executor.image.JpegScans.BLOCK_SIDE;
import static io.rhizome.node.executor.image.JpegScans.BLOCK_SIZE;
import static io.rhizome.node.executor.image.JpegScans.MAX_SAMPLING;

import io.rhizome.node.executor.image.JpegScans.Component;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import javax.imageio.stream.ImageInputStream;
import javax.imageio.stream.MemoryCacheImageInputStream;

/**
 * Rewrites a progressive JPEG as a sequential one while the decoder reads it. The coefficients stay
 * the same, and so do the pixels. Not thread-safe.
 *
 * <p>For a progressive file, Java's reader holds all coefficients outside the heap, which is up to
 * 288 MB for 48 million pixels. It also computes all pixels again after each scan.
 */
final class ProgressiveJpeg extends InputStream {
  /** Holds the headers or one coded unit, and more than the decoder ever goes back. */
  private static final int BUFFER_BYTES = 64 << 10;

  /** The Huffman code of each symbol is its own eight bits. No code may consist of ones alone. */
  private static final int AC_SYMBOLS = 255;

  private static final int DC_SYMBOLS = 16;
  private static final int MAX_VALUE_BITS = 14;

  private final JpegScans scans;
  private final ByteBuffer out;
  private final int[] previousMeans;
  private int unit;

  /** The bits that do not fill a byte yet, and their number. */
  private int pending;

  private int pendingBits;

  ProgressiveJpeg(EncodedImage image) throws IOException, ImageException {
    scans = JpegScans.open(image);
    previousMeans = new int[image.pixelBytes()];
    out = JpegFile.header(scans.ycbcr, BUFFER_BYTES);
    writeHeaders(image);
    out.flip();
  }

  /** Returns the sequential file as a stream that forgets what the decoder has passed. */
  static ImageInputStream open(EncodedImage image) throws IOException, ImageException {
    return new MemoryCacheImageInputStream(new ProgressiveJpeg(image)) {
      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        flushBefore(Math.max(flushedPos, streamPos - BUFFER_BYTES));
        return super.read(into, offset, length);
      }
    };
  }

  /** Returns an upper bound for the buffers and for one row of coded units. */
  static long workingBytes(EncodedImage image) {
    long columns = (long) reduce(image.width(), BLOCK_SIDE) + MAX_SAMPLING;
    return columns * MAX_SAMPLING * image.pixelBytes() * BLOCK_SIZE * Short.BYTES
        + 3L * BUFFER_BYTES;
  }

  private void writeHeaders(EncodedImage image) throws IOException {
    int count = scans.components.size();
    for (int i = 0; i < count; i++) {
      int[] steps = scans.components.get(i).steps;
      if (steps.length == 0) {
        throw new IOException("a colour has no scan");
      }
      beginSegment(JpegScans.DQT, 1 + BLOCK_SIZE * Short.BYTES).put((byte) (0x10 | i));
      for (int step : steps) {
        out.putShort((short) step);
      }
    }
    beginSegment(JpegFile.SOF0 + 1, 6 + 3 * count).put((byte) Byte.SIZE);
    out.putShort((short) image.height()).putShort((short) image.width()).put((byte) count);
    for (int i = 0; i < count; i++) {
      Component c = scans.components.get(i);
      out.put((byte) c.id).put((byte) (c.across << 4 | c.down)).put((byte) i);
    }
    writeTable(0, DC_SYMBOLS);
    writeTable(JpegScans.AC_TABLES, AC_SYMBOLS);
    beginSegment(JpegFile.SOS, 4 + 2 * count).put((byte) count);
    scans.components.forEach(c -> out.put((byte) c.id).put((byte) 0));
    out.put(JpegFile.WHOLE_BLOCKS);
  }

  private ByteBuffer beginSegment(int marker, int bytes) {
    return out.putShort((short) (0xff00 | marker)).putShort((short) (Short.BYTES + bytes));
  }

  private void writeTable(int id, int symbols) {
    byte[] codesByLength = new byte[Short.SIZE];
    codesByLength[Byte.SIZE - 1] = (byte) symbols;
    beginSegment(JpegFile.DHT, 1 + Short.SIZE + symbols).put((byte) id).put(codesByLength);
    for (int symbol = 0; symbol < symbols; symbol++) {
      out.put((byte) symbol);
    }
  }

  @Override
  public int read() throws IOException {
    return fill() ? out.get() & 0xff : -1;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    if (length > 0 && !fill()) {
      return -1;
    }
    int count = Math.min(length, out.remaining());
    out.get(into, offset, count);
    return count;
  }

  /** Writes the next unit if the buffer is empty. Returns false at the end of the file. */
  private boolean fill() throws IOException {
    int columns = scans.columns();
    int units = columns * scans.rows();
    if (!out.hasRemaining() && unit < units) {
      if (unit % columns == 0) {
        scans.readRow(unit / columns);
      }
      out.clear();
      writeUnit(unit++ % columns);
      if (unit == units) {
        writeBits(-1, Byte.SIZE - 1);
        out.putShort((short) (0xff00 | JpegFile.EOI));
      }
      out.flip();
    }
    return out.hasRemaining();
  }

  private void writeUnit(int column) throws IOException {
    for (int index = 0; index < previousMeans.length; index++) {
      Component c = scans.components.get(index);
      for (int i = 0; i < c.across * c.down; i++) {
        int at = c.block(i / c.across, column * c.across + i % c.across);
        writeValue(0, c.coefficients[at] - previousMeans[index]);
        previousMeans[index] = c.coefficients[at];
        writeWaves(c.coefficients, at);
      }
    }
  }

  private void writeWaves(short[] coefficients, int at) throws IOException {
    int previous = 0;
    for (int position = 1; position < BLOCK_SIZE; position++) {
      if (coefficients[at + position] != 0) {
        int zeros = position - previous - 1;
        for (int i = 0; i < zeros >> 4; i++) {
          writeBits(JpegScans.ZEROS, Byte.SIZE);
        }
        writeValue(zeros & 0xf, coefficients[at + position]);
        previous = position;
      }
    }
    if (previous < BLOCK_SIZE - 1) {
      writeValue(0, 0); // The end of the block.
    }
  }

  private void writeValue(int zeros, int value) throws IOException {
    int size = Integer.SIZE - Integer.numberOfLeadingZeros(Math.abs(value));
    if (size > MAX_VALUE_BITS) {
      throw new IOException("a scan has values that no pixels give");
    }
    writeBits(zeros << 4 | size, Byte.SIZE);
    writeBits(value < 0 ? value - 1 : value, size);
  }

  private void writeBits(int value, int count) {
    pending = pending << count | (value & ((1 << count) - 1));
    pendingBits += count;
    while (pendingBits >= Byte.SIZE) {
      pendingBits -= Byte.SIZE;
      byte next = (byte) (pending >> pendingBits);
      out.put(next);
      if (next == -1) {
        out.put((byte) 0);
      }
    }
  }
}
