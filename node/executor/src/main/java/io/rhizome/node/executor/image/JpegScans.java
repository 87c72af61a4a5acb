// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.image.EncodedImage.reduce;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the coefficients of a JPEG (ITU-T T.81, annexes F and G). It keeps the four lowest of each
 * block, or only checks them. It skips the progressive scans that add nothing but the last bits to
 * those. A damaged file may also cause a runtime exception.
 */
final class JpegScans {
  private static final int DQT = 0xdb;
  private static final int DRI = 0xdd;
  static final int BLOCK_SIDE = 8;
  static final int MAX_SAMPLING = 4;
  private static final int AC_TABLES = 0x10;
  private static final int LAST_POSITION = 63;

  /** Twice the largest coefficient of 8-bit pixels. Decoders overflow differently beyond it. */
  private static final int MAX_COEFFICIENT = 2_048;

  /** The zigzag positions that are kept: the mean, and a half wave across, down and both ways. */
  static final int[] KEPT = {0, 1, 2, 4};

  private final EncodedImage image;
  private final boolean keeps;
  private final ByteBuffer in;
  final List<Component> components = new ArrayList<>();
  private final Map<Integer, Bits.Table> tables = new HashMap<>();
  final int[][] quantisation = new int[16][64];
  int maxAcross;
  int maxDown;
  private int restartInterval;
  boolean ycbcr;

  /** One colour channel. It has {@code across} by {@code down} blocks in each coded unit. */
  static final class Component {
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

  private JpegScans(EncodedImage image, boolean keeps) throws ImageException {
    this.keeps = keeps;
    this.image = image;
    this.in = image.stripped().position(2);
  }

  /** Returns the kept coefficients of a progressive file. */
  static JpegScans read(EncodedImage image) throws IOException, ImageException {
    JpegScans scans = new JpegScans(image, true);
    scans.readSegments();
    return scans;
  }

  /** Throws if a scan lacks blocks, or has coefficients that no pixels give. */
  static void check(EncodedImage image) throws IOException, ImageException {
    new JpegScans(image, false).readSegments();
  }

  private void readSegments() throws IOException {
    for (int marker = nextSegment(); marker != JpegFile.EOI; marker = nextSegment()) {
      ByteBuffer segment = in.slice(in.position() + 2, (in.getShort() & 0xffff) - 2);
      in.position(in.position() + segment.limit());
      switch (marker) {
        case JpegFile.SOF0, JpegFile.SOF0 + 1, JpegFile.SOF2 -> readFrame(segment);
        case JpegFile.SOS -> new Scan(segment).read();
        case JpegFile.DHT -> {
          while (segment.hasRemaining()) {
            tables.put(segment.get() & 0xff, new Bits.Table(segment));
          }
        }
        case JpegFile.APP14 -> ycbcr = segment.get(JpegFile.ADOBE_TRANSFORM) != 0;
        case DQT -> readQuantisation(segment);
        case DRI -> restartInterval = segment.getShort() & 0xffff;
        default -> {}
      }
    }
  }

  /** Skips the rest of a scan, if any. */
  private int nextSegment() {
    int marker = nextMarker(in);
    while (JpegFile.isCoded(marker)) {
      marker = nextMarker(in);
    }
    return marker;
  }

  private static int nextMarker(ByteBuffer in) {
    int previous = 0;
    int next = in.get() & 0xff;
    while (previous != 0xff || next == 0xff || next < JpegFile.SOF0) {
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
      component.coefficients = new short[keeps ? component.block(rows, 0) : KEPT.length];
    }
  }

  /** One pass over the image, with some bits of some coefficients. */
  private final class Scan {
    private final Bits bits = new Bits(in);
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
      boolean progressive = image.coding() == EncodedImage.Coding.PROGRESSIVE_JPEG;
      first = progressive ? header.get() & 0xff : 0;
      last = progressive ? header.get() & 0xff : LAST_POSITION;
      int precision = progressive ? header.get() & 0xff : 0;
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
      int at = keeps ? members.get(member).block(row, column) : 0;
      int[] steps = quantisation[members.get(member).quantisation];
      if (first == 0 && refines) {
        into[at] = (short) (into[at] | bits.unsigned(1) << shift);
      } else if (first == 0) {
        previousMeans[member] += bits.signed(bits.symbol(table(selectors.get(member) >> 4)));
        into[at] = (short) checked(previousMeans[member] << shift, steps[0]);
        if (last > 0) {
          readWaves(table(AC_TABLES | (selectors.get(member) & 0xf)), steps, into, at);
        }
      } else if (emptyBlocks > 0) {
        emptyBlocks--;
      } else {
        readWaves(table(AC_TABLES | (selectors.get(member) & 0xf)), steps, into, at);
      }
    }

    private void readWaves(Bits.Table table, int[] steps, short[] into, int at) throws IOException {
      int position = Math.max(1, first);
      while (position <= last) {
        int symbol = bits.symbol(table);
        int zeros = symbol >> 4;
        int size = symbol & 0xf;
        if (size == 0 && zeros < 15) {
          emptyBlocks = (1 << zeros) + bits.unsigned(zeros) - 1;
          return;
        }
        position += zeros;
        int value = checked(bits.signed(size), steps[Math.min(position, LAST_POSITION)]);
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

    private int checked(int value, int step) throws IOException {
      if (Math.abs((long) value * step) > MAX_COEFFICIENT + step) {
        throw new IOException("a scan has values that no pixels give");
      }
      return value;
    }

    private Bits.Table table(int id) throws IOException {
      Bits.Table table = tables.get(id);
      if (table == null) {
        throw new IOException("a Huffman table is missing");
      }
      return table;
    }
  }

  /** Reads the Huffman-coded data of one JPEG scan (ITU-T T.81, F.2.2). Not thread-safe. */
  private static final class Bits {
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

    Bits(ByteBuffer in) {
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

    /** Skips to the byte after a restart marker. Some cameras put spare bytes before it. */
    void restart() throws IOException {
      left = 0;
      if ((nextMarker(in) & 0xf8) != 0xd0) {
        throw new IOException("a restart marker is missing");
      }
    }
  }
}
