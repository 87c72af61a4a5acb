// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.image.EncodedImage.reduce;

import java.awt.image.DataBuffer;
import java.awt.image.Raster;
import java.awt.image.WritableRaster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decodes a progressive JPEG at a quarter of its width and height (ITU-T T.81, annex G).
 *
 * <p>Java's reader holds all 64 coefficients of every block, even if it subsamples: up to 288 MB
 * outside the heap for 48 million pixels. This class keeps the four lowest, which give 2 by 2
 * pixels. It skips the scans that add the last bits to the three AC coefficients.
 */
final class ProgressiveJpeg {
  /** The factor by which each side shrinks. */
  static final int STEP = 4;

  private static final int DQT = 0xdb;
  private static final int DRI = 0xdd;
  private static final int BLOCK_SIDE = 8;
  private static final int MAX_SAMPLING = 4;
  private static final int AC_TABLES = 0x10;

  /** The zigzag positions that are kept: the mean, and a half wave across, down and both ways. */
  private static final int[] KEPT = {0, 1, 2, 4};

  /** The mean of a half wave over half of a block, relative to the DC coefficient's weight. */
  private static final float HALF_WAVE = 0.906f;

  private final EncodedImage image;
  private final ByteBuffer in;
  private final List<Component> components = new ArrayList<>();
  private final Map<Integer, JpegBits.Table> tables = new HashMap<>();
  private final int[][] quantisation = new int[16][64];
  private int maxAcross;
  private int maxDown;
  private int restartInterval;

  /** One colour channel. It has {@code across} by {@code down} blocks in each coded unit. */
  private static final class Component {
    final int id;
    final int across;
    final int down;
    final int quantisation;
    int columns;
    short[] coefficients = {};

    Component(ByteBuffer frame) {
      id = frame.get();
      int sampling = frame.get() & 0xff;
      across = sampling >> 4;
      down = sampling & 0xf;
      quantisation = frame.get();
    }

    int block(int row, int column) {
      return (row * columns + column) * KEPT.length;
    }
  }

  private ProgressiveJpeg(EncodedImage image) throws ImageException {
    this.image = image;
    this.in = image.stripped().position(2);
  }

  /** Returns an upper bound for the size of the coefficients. */
  static long workingBytes(EncodedImage image) {
    long columns = (long) reduce(image.width(), BLOCK_SIDE) + MAX_SAMPLING;
    long rows = (long) reduce(image.height(), BLOCK_SIDE) + MAX_SAMPLING;
    return columns * rows * image.pixelBytes() * KEPT.length * Short.BYTES;
  }

  /**
   * Returns gray or RGB samples, or the four of CMYK as coded. A damaged file may also cause a
   * runtime exception.
   */
  static Raster decode(EncodedImage image) throws IOException, ImageException {
    ProgressiveJpeg decoder = new ProgressiveJpeg(image);
    decoder.readSegments();
    return decoder.toRaster();
  }

  private void readSegments() throws IOException {
    for (int marker = nextMarker(); marker != JpegFile.EOI; marker = nextMarker()) {
      ByteBuffer segment = in.slice(in.position() + 2, (in.getShort() & 0xffff) - 2);
      in.position(in.position() + segment.limit());
      switch (marker) {
        case JpegFile.SOF2 -> readFrame(segment);
        case JpegFile.SOS -> new Scan(segment).read();
        case JpegFile.DHT -> {
          while (segment.hasRemaining()) {
            tables.put(segment.get() & 0xff, new JpegBits.Table(segment));
          }
        }
        case DQT -> readQuantisation(segment);
        case DRI -> restartInterval = segment.getShort() & 0xffff;
        default -> {}
      }
    }
  }

  /** Skips the rest of a scan, if any. */
  private int nextMarker() {
    int previous = 0;
    int next = in.get() & 0xff;
    while (previous != 0xff || next == 0xff || JpegFile.isCoded(next)) {
      previous = next;
      next = in.get() & 0xff;
    }
    return next;
  }

  private void readQuantisation(ByteBuffer segment) {
    while (segment.hasRemaining()) {
      int kind = segment.get();
      int[] table = quantisation[kind & 0xf];
      for (int i = 0; i < table.length; i++) {
        table[i] = kind >> 4 == 0 ? segment.get() & 0xff : segment.getShort() & 0xffff;
      }
    }
  }

  private void readFrame(ByteBuffer segment) throws IOException {
    segment.position(6); // JpegFile has read the depth, the sides and the number of components.
    for (int i = 0; i < image.pixelBytes(); i++) {
      Component component = new Component(segment);
      components.add(component);
      maxAcross = Math.max(maxAcross, component.across);
      maxDown = Math.max(maxDown, component.down);
      if (component.across * component.down == 0 || Math.max(maxAcross, maxDown) > MAX_SAMPLING) {
        throw new IOException("a sampling factor is not from 1 to 4");
      }
    }
    for (Component component : components) {
      component.columns = reduce(image.width(), BLOCK_SIDE * maxAcross) * component.across;
      int rows = reduce(image.height(), BLOCK_SIDE * maxDown) * component.down;
      component.coefficients = new short[component.block(rows, 0)];
    }
  }

  /** One pass over the image, with some bits of some coefficients. */
  private final class Scan {
    private final JpegBits bits = new JpegBits(in);
    private final List<Component> members = new ArrayList<>();
    private final List<Integer> selectors = new ArrayList<>();
    private final int first;
    private final int last;
    private final boolean refines;
    private final int shift;
    private int[] previousMeans;
    private int emptyBlocks;

    Scan(ByteBuffer header) throws IOException {
      int count = header.get();
      if (count < 1 || count > components.size()) {
        throw new IOException("a scan does not match the frame");
      }
      for (int i = 0; i < count; i++) {
        int id = header.get();
        members.add(components.stream().filter(c -> c.id == id).findFirst().orElseThrow());
        selectors.add(header.get() & 0xff);
      }
      first = header.get() & 0xff;
      last = header.get() & 0xff;
      int precision = header.get() & 0xff;
      refines = precision >> 4 != 0;
      shift = precision & 0xf;
      previousMeans = new int[count];
    }

    void read() throws IOException {
      if (first > KEPT[KEPT.length - 1] || (first > 0 && refines)) {
        return;
      }
      // In a scan of one component, each unit is a single block.
      boolean single = members.size() == 1;
      Component only = members.get(0);
      int columns = reduce(image.width() * (single ? only.across : 1), BLOCK_SIDE * maxAcross);
      int rows = reduce(image.height() * (single ? only.down : 1), BLOCK_SIDE * maxDown);
      for (int unit = 0; unit < rows * columns; unit++) {
        if (restartInterval > 0 && unit > 0 && unit % restartInterval == 0) {
          bits.restart();
          previousMeans = new int[members.size()];
          emptyBlocks = 0;
        }
        if (single) {
          readBlock(0, unit / columns, unit % columns);
        } else {
          readUnit(unit / columns, unit % columns);
        }
      }
    }

    private void readUnit(int row, int column) throws IOException {
      for (int member = 0; member < members.size(); member++) {
        Component c = members.get(member);
        for (int i = 0; i < c.across * c.down; i++) {
          readBlock(member, row * c.down + i / c.across, column * c.across + i % c.across);
        }
      }
    }

    private void readBlock(int member, int row, int column) throws IOException {
      short[] into = members.get(member).coefficients;
      int at = members.get(member).block(row, column);
      if (first == 0 && refines) {
        into[at] = (short) (into[at] | bits.unsigned(1) << shift);
      } else if (first == 0) {
        previousMeans[member] += bits.signed(bits.symbol(table(selectors.get(member) >> 4)));
        into[at] = (short) (previousMeans[member] << shift);
      } else if (emptyBlocks > 0) {
        emptyBlocks--;
      } else {
        readWaves(table(AC_TABLES | (selectors.get(member) & 0xf)), into, at);
      }
    }

    private void readWaves(JpegBits.Table table, short[] into, int at) throws IOException {
      int position = first;
      while (position <= last) {
        int symbol = bits.symbol(table);
        int zeros = symbol >> 4;
        int size = symbol & 0xf;
        if (size == 0 && zeros < 15) {
          emptyBlocks = (1 << zeros) + bits.unsigned(zeros) - 1;
          return;
        }
        position += zeros;
        int value = bits.signed(size);
        // The missing bits are taken as the middle of their range.
        int estimate = (value << shift) + Integer.signum(value) * ((1 << shift) - 1) / 2;
        for (int i = 1; i < KEPT.length; i++) {
          if (KEPT[i] == position) {
            into[at + i] = (short) estimate;
          }
        }
        position++;
      }
    }

    private JpegBits.Table table(int id) throws IOException {
      JpegBits.Table table = tables.get(id);
      if (table == null) {
        throw new IOException("a Huffman table is missing");
      }
      return table;
    }
  }

  private Raster toRaster() throws ImageException {
    int width = reduce(image.width(), STEP);
    int height = reduce(image.height(), STEP);
    int bands = components.size();
    boolean chroma =
        bands == 3 && JpegFile.colourTransform(image) != 0 && components.get(0).id != 'R';
    WritableRaster raster =
        Raster.createInterleavedRaster(DataBuffer.TYPE_BYTE, width, height, bands, null);
    int[] row = new int[width * bands];
    float[] pixel = new float[bands];
    for (int y = 0; y < height; y++) {
      for (int x = 0; x < width; x++) {
        for (int band = 0; band < bands; band++) {
          pixel[band] = sample(components.get(band), x, y);
        }
        if (chroma) {
          convertToRgb(pixel);
        }
        for (int band = 0; band < bands; band++) {
          row[x * bands + band] = Math.max(0, Math.min(255, Math.round(pixel[band] + 128)));
        }
      }
      raster.setPixels(0, y, width, 1, row);
    }
    return raster;
  }

  /** Converts YCbCr as JFIF defines it. */
  private static void convertToRgb(float[] pixel) {
    float luma = pixel[0];
    float blue = pixel[1];
    float red = pixel[2];
    pixel[0] = luma + 1.402f * red;
    pixel[1] = luma - 0.344136f * blue - 0.714136f * red;
    pixel[2] = luma + 1.772f * blue;
  }

  /** Returns a component's value, from -128 to 127, at a pixel of the reduced image. */
  private float sample(Component component, int x, int y) {
    int column = x * component.across / maxAcross;
    int row = y * component.down / maxDown;
    int at = component.block(row / 2, column / 2);
    float across = column % 2 == 0 ? HALF_WAVE : -HALF_WAVE;
    float down = row % 2 == 0 ? HALF_WAVE : -HALF_WAVE;
    short[] block = component.coefficients;
    int[] steps = quantisation[component.quantisation];
    return (block[at] * steps[KEPT[0]]
            + across * block[at + 1] * steps[KEPT[1]]
            + down * block[at + 2] * steps[KEPT[2]]
            + across * down * block[at + 3] * steps[KEPT[3]])
        / BLOCK_SIDE;
  }
}
