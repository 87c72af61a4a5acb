// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Scales each row of a gray or RGB image. Not thread-safe.
 *
 * <p>The sums are too short for the compiler's vector instructions, so multiplications bound the
 * speed. A long therefore holds the samples of two rows, and one multiplication weighs both. Three
 * such lanes share each weight: the colours of two rows, or six gray rows.
 */
final class HorizontalPass implements RowSink {
  private static final int LANES = 3;

  /** The lowest byte of each half of a long. */
  private static final long SAMPLES = 0xff_0000_00ffL;

  /** Reads the three colours of a pixel at once, and one byte more. */
  private static final VarHandle PIXEL =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  private final FilterWeights weights;
  private final int channels;
  private final RowSink next;
  private final long[][] lanes;

  /** The rows that are scaled together, of which {@link #waiting} have arrived. */
  private final byte[][] group;

  private final byte[][] scaled;
  private int waiting;
  private int rowsLeft;

  /** Creates a pass for that many rows, which hold only the inputs of the weights. */
  HorizontalPass(FilterWeights weights, int channels, int rows, RowSink next) {
    this.weights = weights;
    this.channels = channels;
    this.next = next;
    rowsLeft = rows;
    lanes = new long[LANES][weights.inputs()];
    group = new byte[2 * LANES / channels][weights.inputs() * channels + 1];
    scaled = new byte[group.length][weights.outputs() * channels];
  }

  @Override
  public void accept(byte[] row) {
    System.arraycopy(row, 0, group[waiting++], 0, row.length);
    rowsLeft--;
    if (waiting < group.length && rowsLeft > 0) {
      return;
    }
    if (channels == 1) {
      for (int lane = 0; lane < LANES; lane++) {
        packGray(group[2 * lane], group[2 * lane + 1], lanes[lane]);
      }
    } else {
      packColours(group[0], group[1], lanes[0], lanes[1], lanes[2]);
    }
    scale(lanes[0], lanes[1], lanes[2]);
    for (int i = 0; i < waiting; i++) {
      next.accept(scaled[i]);
    }
    waiting = 0;
  }

  private static void packGray(byte[] low, byte[] high, long[] lane) {
    for (int x = 0; x < lane.length; x++) {
      lane[x] = pack(low[x] & 0xff, high[x] & 0xff);
    }
  }

  private static void packColours(byte[] low, byte[] high, long[] red, long[] green, long[] blue) {
    for (int x = 0; x < red.length; x++) {
      long pixels = pack((int) PIXEL.get(low, 3 * x), (int) PIXEL.get(high, 3 * x));
      red[x] = pixels & SAMPLES;
      green[x] = (pixels >>> 8) & SAMPLES;
      blue[x] = (pixels >>> 16) & SAMPLES;
    }
  }

  private static long pack(int low, int high) {
    return Integer.toUnsignedLong(low) | (long) high << Integer.SIZE;
  }

  private void scale(long[] first, long[] second, long[] third) {
    for (int x = 0; x < weights.outputs(); x++) {
      int[] shares = weights.of(x);
      int begin = weights.begin(x);
      long firstSum = 0;
      long secondSum = 0;
      long thirdSum = 0;
      for (int i = 0; i < shares.length; i++) {
        long share = shares[i];
        firstSum += share * first[begin + i];
        secondSum += share * second[begin + i];
        thirdSum += share * third[begin + i];
      }
      unpack(firstSum, 0, x);
      unpack(secondSum, 1, x);
      unpack(thirdSum, 2, x);
    }
  }

  private void unpack(long sums, int lane, int x) {
    int row = channels == 1 ? 2 * lane : 0;
    int at = channels == 1 ? x : LANES * x + lane;
    int low = (int) sums;
    scaled[row][at] = FilterWeights.toSample(low);
    // A negative low sum has borrowed from the high one.
    scaled[row + 1][at] = FilterWeights.toSample((int) ((sums - low) >> Integer.SIZE));
  }
}
