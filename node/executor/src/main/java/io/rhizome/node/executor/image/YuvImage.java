// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.image.BufferedImage;
import java.awt.image.DataBufferByte;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A frame as a video decoder gives it: a plane of Y, and planes of U and V at half its width and
 * height. It takes half the memory of RGB. Immutable and thread-safe.
 *
 * <p>The planes follow a small header, so a frame can be an element of a model's image input, in
 * place of a file. That form is never sent to another node, which gets the {@link #jpeg}.
 */
public final class YuvImage {
  /** Keeps details for a detector, at about a tenth of a byte for each pixel of a real scene. */
  public static final float JPEG_QUALITY = 0.8f;

  private static final byte[] SIGNATURE = "\0YUV420\n".getBytes(StandardCharsets.US_ASCII);

  /** The signature is followed by the width, the height and the colours. */
  private static final int HEADER_BYTES = SIGNATURE.length + 2 * Character.BYTES + 1;

  private static final int PLANES_OF_ELEMENT = Integer.BYTES + HEADER_BYTES;
  private static final List<YuvColours> COLOURS = List.of(YuvColours.values());
  private static final int PLANES = 3;

  /** A larger read would make the JDK allocate native memory of that size. */
  private static final int READ_BYTES = 64 << 10;

  /** The length in four bytes, the header and the planes. */
  private final ByteBuffer element;

  private final int width;
  private final int height;
  private final YuvColours colours;

  /** The position of the first plane in {@link #element}. */
  private final int start;

  private byte @Nullable [] jpeg;

  private YuvImage(ByteBuffer element, int start, int width, int height, YuvColours colours) {
    this.element = element;
    this.start = start;
    this.width = width;
    this.height = height;
    this.colours = colours;
  }

  /** Returns the size of the three planes of a frame. */
  public static long sizeBytes(int width, int height) {
    return (long) width * height + 2L * half(width) * half(height);
  }

  private static int half(int side) {
    return (side + 1) / 2;
  }

  /**
   * Reads the three planes. Blocks.
   *
   * @throws EOFException if the stream ends first
   */
  public static YuvImage read(InputStream in, int width, int height, YuvColours colours)
      throws IOException {
    byte[] bytes = allocate(width, height, colours);
    for (int at = PLANES_OF_ELEMENT; at < bytes.length; ) {
      int count = in.read(bytes, at, Math.min(READ_BYTES, bytes.length - at));
      if (count < 0) {
        throw new EOFException("the frame is incomplete");
      }
      at += count;
    }
    return new YuvImage(ByteBuffer.wrap(bytes), PLANES_OF_ELEMENT, width, height, colours);
  }

  /** Returns an element with its length and header, and room for the planes. */
  private static byte[] allocate(int width, int height, YuvColours colours) {
    int length = Math.toIntExact(HEADER_BYTES + sizeBytes(width, height));
    ByteBuffer element = ByteBuffer.allocate(Integer.BYTES + length).order(ByteOrder.LITTLE_ENDIAN);
    element.putInt(length).put(SIGNATURE).putChar((char) width).putChar((char) height);
    return element.put((byte) COLOURS.indexOf(colours)).array();
  }

  static boolean is(ByteBuffer file) {
    return EncodedImage.startsWith(file, SIGNATURE);
  }

  /** Reads the content of an element, without a copy. The result has no {@link #asElement}. */
  public static YuvImage parse(ByteBuffer file) throws ImageException {
    ByteBuffer content = file.slice().order(ByteOrder.LITTLE_ENDIAN);
    if (content.remaining() >= HEADER_BYTES) {
      int width = content.getChar(SIGNATURE.length);
      int height = content.getChar(SIGNATURE.length + Character.BYTES);
      int colours = Byte.toUnsignedInt(content.get(HEADER_BYTES - 1));
      EncodedImage.requireSize(width, height, PLANES);
      if (colours < COLOURS.size()
          && content.remaining() == HEADER_BYTES + sizeBytes(width, height)) {
        return new YuvImage(content, HEADER_BYTES, width, height, COLOURS.get(colours));
      }
    }
    throw new ImageException("a raw frame that does not match its header");
  }

  /** Returns the data of a BYTES tensor whose only element is this frame, without a copy. */
  public ByteBuffer asElement() {
    return element.asReadOnlyBuffer();
  }

  public int width() {
    return width;
  }

  public int height() {
    return height;
  }

  /** Returns the memory that the frame takes, without its JPEG. */
  public int sizeBytes() {
    return (int) sizeBytes(width, height);
  }

  YuvColours colours() {
    return colours;
  }

  /** Returns the width of the plane Y (0), U (1) or V (2). */
  int width(int plane) {
    return plane == 0 ? width : half(width);
  }

  int height(int plane) {
    return plane == 0 ? height : half(height);
  }

  /** Copies a row of a plane. */
  void readRow(int plane, int y, byte[] into) {
    element.get(offset(plane, y), into, 0, width(plane));
  }

  private int offset(int plane, int y) {
    int before = plane == 0 ? 0 : width * height + (plane - 1) * width(1) * height(1);
    return start + before + y * width(plane);
  }

  /** Returns the mean brightness, 0 to 255, of each cell of a grid, row by row. */
  public int[] brightness(int columns, int rows) {
    int[] cells = new int[columns * rows];
    byte[] row = new byte[width];
    for (int cellRow = 0; cellRow < rows; cellRow++) {
      int top = cellRow * height / rows;
      int bottom = Math.max(top + 1, (cellRow + 1) * height / rows);
      int[] columnSums = new int[width];
      for (int y = top; y < bottom; y++) {
        readRow(0, y, row);
        for (int x = 0; x < width; x++) {
          columnSums[x] += row[x] & 0xff;
        }
      }
      for (int column = 0; column < columns; column++) {
        int left = column * width / columns;
        int right = Math.max(left + 1, (column + 1) * width / columns);
        long sum = 0;
        for (int x = left; x < right; x++) {
          sum += columnSums[x];
        }
        float mean = (float) sum / ((right - left) * (bottom - top));
        cells[cellRow * columns + column] = Math.round(colours.gray(mean));
      }
    }
    return cells;
  }

  /** Returns a box of at least one pixel. Edges outside the frame are moved into it. */
  public YuvImage crop(int xmin, int ymin, int xmax, int ymax) {
    int left = clamp(xmin, 0, width - 1);
    int top = clamp(ymin, 0, height - 1);
    int columns = clamp(xmax, left + 1, width) - left;
    int rows = clamp(ymax, top + 1, height) - top;
    byte[] bytes = allocate(columns, rows, colours);
    YuvImage box = new YuvImage(ByteBuffer.wrap(bytes), PLANES_OF_ELEMENT, columns, rows, colours);
    for (int plane = 0; plane < PLANES; plane++) {
      int shift = plane == 0 ? 0 : 1;
      for (int y = 0; y < box.height(plane); y++) {
        int from = offset(plane, (top >> shift) + y) + (left >> shift);
        element.get(from, bytes, box.offset(plane, y), box.width(plane));
      }
    }
    return box;
  }

  private static int clamp(int value, int least, int most) {
    return Math.max(least, Math.min(most, value));
  }

  /** Returns a copy in RGB, which the caller may draw on. */
  public BufferedImage toRgb() {
    BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_3BYTE_BGR);
    byte[] bytes = ((DataBufferByte) image.getRaster().getDataBuffer()).getData();
    YuvPixels pixels = new YuvPixels(this, new ImageSize(height, width), true);
    float[][] row = new float[PLANES][width];
    for (int y = 0, at = 0; y < height; y++) {
      pixels.readRow(y, row);
      for (int x = 0; x < width; x++) {
        bytes[at++] = (byte) (int) (row[2][x] + 0.5f);
        bytes[at++] = (byte) (int) (row[1][x] + 0.5f);
        bytes[at++] = (byte) (int) (row[0][x] + 0.5f);
      }
    }
    return image;
  }

  /**
   * Returns the frame as a JPEG file, which must not be modified. The first call encodes it, and
   * blocks.
   */
  public synchronized ByteBuffer jpeg() {
    if (jpeg == null) {
      try {
        jpeg = JpegEncoder.encode(toRgb(), JPEG_QUALITY);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return ByteBuffer.wrap(jpeg);
  }
}
