// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.image.EncodedImage.reduce;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads the coefficients of a JPEG (ITU-T T.81, annexes F and G), or only checks them. Each scan
 * keeps its own position in the file, so only one row of coded units is in memory. A damaged file
 * may also cause a runtime exception. Not thread-safe.
 */
final class JpegScans {
  static final int DQT = 0xdb;
  private static final int DRI = 0xdd;
  static final int BLOCK_SIDE = 8;
  static final int MAX_SAMPLING = 4;
  static final int AC_TABLES = 0x10;
  static final int BLOCK_SIZE = BLOCK_SIDE * BLOCK_SIDE;
  private static final int LAST_POSITION = BLOCK_SIZE - 1;

  /** A check skips the progressive scans that begin after this position, or that refine. */
  private static final int LAST_CHECKED = 4;

  /** The symbol for sixteen zeros. */
  static final int ZEROS = 0xf0;

  /** Twice the largest coefficient of 8-bit pixels. Decoders overflow differently beyond it. */
  private static final int MAX_COEFFICIENT = 2_048;

  private final EncodedImage image;
  private final boolean keeps;
  private final ByteBuffer in;
  final List<Component> components = new ArrayList<>();

  /** The Huffman tables by the byte that names them. */
  private final Bits.Table[] tables = new Bits.Table[1 << Byte.SIZE];

  private final List<Scan> scans = new ArrayList<>();
  private final int[][] quantisation = new int[16][];
  private int maxAcross;
  private int maxDown;
  private int restartInterval;
  private boolean progressive;
  boolean ycbcr;

  /** A colour channel. It has {@code across} by {@code down} blocks in each coded unit. */
  static final class Component {
    final int id;
    final int across;
    final int down;
    private final int quantisation;

    /** The table of quantisation at the component's first scan; empty before that. */
    int[] steps = {};

    /** The blocks of one row of units, each in zigzag order. */
    short[] coefficients = {};

    private int columns;

    /** The low bits that each position still lacks; -1 before its first scan. */
    private final int[] missingBits = new int[BLOCK_SIZE];

    /** Reads a component of a frame header. The sampling of a lone one has no effect. */
    private Component(ByteBuffer frame, boolean alone) {
      id = frame.get();
      int sampling = frame.get() & 0xff;
      across = alone ? 1 : sampling >> 4;
      down = alone ? 1 : sampling & 0xf;
      quantisation = frame.get();
      Arrays.fill(missingBits, -1);
    }

    /** Returns the position of a block in {@link #coefficients}. */
    int block(int row, int column) {
      return (row % down * columns + column) * BLOCK_SIZE;
    }
  }

  private JpegScans(EncodedImage image, boolean keeps) throws ImageException {
    this.keeps = keeps;
    this.image = image;
    this.in = image.stripped().position(2);
  }

  /** Finds the scans of a progressive file, for {@link #readRow}. */
  static JpegScans open(EncodedImage image) throws IOException, ImageException {
    JpegScans scans = new JpegScans(image, true);
    scans.readSegments();
    return scans;
  }

  /** Throws if a scan lacks blocks, or has coefficients that no pixels give. */
  static void check(EncodedImage image) throws IOException, ImageException {
    new JpegScans(image, false).readSegments();
  }

  /** Returns the coded units in a row. */
  int columns() {
    return reduce(image.width(), BLOCK_SIDE * maxAcross);
  }

  /** Returns the rows of coded units. */
  int rows() {
    return reduce(image.height(), BLOCK_SIDE * maxDown);
  }

  /** Reads the coefficients of the next row of units, which has that number. */
  void readRow(int row) throws IOException {
    for (Component component : components) {
      Arrays.fill(component.coefficients, (short) 0);
    }
    for (Scan scan : scans) {
      scan.readRow(row);
    }
  }

  private void readSegments() throws IOException {
    for (int marker = nextSegment(); marker != JpegFile.EOI; marker = nextSegment()) {
      ByteBuffer segment = in.slice(in.position() + 2, (in.getShort() & 0xffff) - 2);
      in.position(in.position() + segment.limit());
      switch (marker) {
        case JpegFile.SOF0, JpegFile.SOF0 + 1, JpegFile.SOF2 -> {
          progressive = marker == JpegFile.SOF2;
          readFrame(segment);
        }
        case JpegFile.SOS -> new Scan(segment).begin();
        case JpegFile.DHT -> {
          while (segment.hasRemaining()) {
            tables[segment.get() & 0xff] = new Bits.Table(segment);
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
      int[] table = new int[BLOCK_SIZE];
      quantisation[kind & 0xf] = table;
      for (int i = 0; i < table.length; i++) {
        table[i] = kind >> 4 == 0 ? segment.get() & 0xff : segment.getShort() & 0xffff;
      }
    }
  }

  private void readFrame(ByteBuffer segment) throws IOException {
    segment.position(6); // JpegFile has read the depth, the sides and the number of components.
    for (int i = 0; i < image.pixelBytes(); i++) {
      Component component = new Component(segment, image.pixelBytes() == 1);
      components.add(component);
      maxAcross = Math.max(maxAcross, component.across);
      maxDown = Math.max(maxDown, component.down);
      if (component.across * component.down == 0 || Math.max(maxAcross, maxDown) > MAX_SAMPLING) {
        throw new IOException("a sampling factor is not from 1 to 4");
      }
    }
    for (Component component : components) {
      component.columns = columns() * component.across;
      int blocks = keeps ? component.columns * component.down : 1;
      component.coefficients = new short[blocks * BLOCK_SIZE];
    }
  }

  /** A pass over the image, with some bits of some coefficients. */
  private final class Scan {
    private final Bits bits = new Bits(in.duplicate());
    private final Bits.Table[] ownTables = tables.clone();
    private final int interval = restartInterval;
    private final List<Component> members = new ArrayList<>();
    private final List<Integer> selectors = new ArrayList<>();
    private final int first;
    private final int last;
    private final int earlierShift;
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

      first = progressive ? header.get() & 0xff : 0;
      last = progressive ? header.get() & 0xff : LAST_POSITION;
      int precision = progressive ? header.get() & 0xff : 0;
      earlierShift = precision >> 4;
      shift = precision & 0xf;
      previousMeans = new int[count];
    }

    void begin() throws IOException {
      for (Component member : members) {
        if (member.steps.length == 0) {
          member.steps = quantisation[member.quantisation];
        }
        if (member.steps == null) {
          throw new IOException("a table of quantisation is missing");
        }
      }
      if (keeps) {
        requireInOrder();
        scans.add(this);
      } else if (first == 0 || (first <= LAST_CHECKED && earlierShift == 0)) {
        for (int row = 0; row < rows(); row++) {
          readRow(row);
        }
      }
    }

    /** Each bit of a coefficient comes once, which also bounds the time that all scans take. */
    private void requireInOrder() throws IOException {
      boolean valid =
          (first == 0 ? last == 0 : members.size() == 1 && first <= last && last <= LAST_POSITION)
              && (earlierShift == 0 || shift == earlierShift - 1);
      for (Component member : members) {
        for (int position = first; valid && position <= last; position++) {
          valid = member.missingBits[position] == (earlierShift == 0 ? -1 : earlierShift);
          member.missingBits[position] = shift;
        }
      }
      if (!valid) {
        throw new IOException("its scans are out of order");
      }
    }

    void readRow(int unitRow) throws IOException {
      // In a scan of one component, each unit is a single block.
      boolean single = members.size() == 1;
      int across = single ? members.get(0).across : 1;
      int down = single ? members.get(0).down : 1;
      int columns = reduce(image.width() * across, BLOCK_SIDE * maxAcross);
      int rows = reduce(image.height() * down, BLOCK_SIDE * maxDown);
      for (int row = unitRow * down; row < Math.min(rows, (unitRow + 1) * down); row++) {
        for (int column = 0, unit = row * columns; column < columns; column++, unit++) {
          if (interval > 0 && unit > 0 && unit % interval == 0) {
            bits.restart();
            previousMeans = new int[members.size()];
            emptyBlocks = 0;
          }
          if (single) {
            readBlock(0, row, column);
          } else {
            readUnit(row, column);
          }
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
      int[] steps = members.get(member).steps;
      if (first == 0 && earlierShift > 0) {
        into[at] = (short) (into[at] | bits.bit() << shift);
      } else if (first == 0) {
        previousMeans[member] += bits.signed(bits.symbol(table(selectors.get(member) >> 4)));
        into[at] = (short) checked(previousMeans[member] << shift, steps[0]);
        if (last > 0) {
          readWaves(table(AC_TABLES | (selectors.get(member) & 0xf)), steps, into, at);
        }
      } else if (earlierShift > 0) {
        refineWaves(into, at);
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
        int value = checked(bits.signed(size) << shift, steps[Math.min(position, LAST_POSITION)]);
        if (keeps && size > 0) {
          into[at + inBand(position)] = (short) value;
        }
        position++;
      }
    }

    /** Adds one bit to each known coefficient, and reads those that this bit makes nonzero. */
    private void refineWaves(short[] into, int at) throws IOException {
      int position = first;
      while (emptyBlocks == 0 && position <= last) {
        int symbol = bits.symbol(table(AC_TABLES | (selectors.get(0) & 0xf)));
        int zeros = symbol >> 4;
        if (symbol == ZEROS) {
          position = refineKnown(into, at, position, zeros) + 1;
        } else if ((symbol & 0xf) == 0) {
          emptyBlocks = (1 << zeros) + bits.unsigned(zeros);
        } else {
          int value = bits.signed(1) << shift;
          position = refineKnown(into, at, position, zeros);
          into[at + inBand(position++)] = (short) value;
        }
      }
      if (emptyBlocks > 0) {
        refineKnown(into, at, position, BLOCK_SIZE);
        emptyBlocks--;
      }
    }

    /** Passes that many zeros, and returns the position of the next one or the band's end. */
    private int refineKnown(short[] into, int at, int from, int zeros) throws IOException {
      int position = from;
      for (int left = zeros; position <= last; position++) {
        int known = into[at + position];
        if (known != 0) {
          into[at + position] = (short) (known + Integer.signum(known) * (bits.bit() << shift));
        } else if (left-- == 0) {
          break;
        }
      }
      return position;
    }

    private int inBand(int position) throws IOException {
      if (position > last) {
        throw new IOException("a scan has too many coefficients in a block");
      }
      return position;
    }

    private int checked(int value, int step) throws IOException {
      if (Math.abs((long) value * step) > MAX_COEFFICIENT + step) {
        throw new IOException("a scan has values that no pixels give");
      }
      return value;
    }

    private Bits.Table table(int id) throws IOException {
      Bits.Table table = ownTables[id];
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

    private void fill() throws IOException {
      if (left == 0) {
        current = in.get();
        left = Byte.SIZE;
        if (current == -1 && in.get() != 0) {
          throw new IOException("a scan ends early");
        }
      }
    }

    int bit() throws IOException {
      fill();
      left--;
      return current >> left & 1;
    }

    int unsigned(int count) throws IOException {
      int value = 0;
      for (int missing = count; missing > 0; ) {
        fill();
        int taken = Math.min(missing, left);
        left -= taken;
        missing -= taken;
        value = value << taken | (current >> left & ((1 << taken) - 1));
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
        rank = rank << 1 | bit();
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
