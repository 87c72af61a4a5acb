// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.SpareCores;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Lets an idle core process a decoder's rows while the decoder goes on.
 *
 * <p>The decoder calls the sink itself until a helper has started, so it never waits for a core.
 * From then on, rows reach the helper through a ring of bands. A band that is not full is the last.
 */
final class RowHandover implements RowSink {
  /** A band takes about half a millisecond to decode, far more than it takes to wake a thread. */
  private static final int BAND_BYTES = 256 << 10;

  private static final int BANDS = 3;

  /** The size of the ring. Rows of fewer bytes in all are not worth a second core. */
  static final int RING_BYTES = BANDS * BAND_BYTES;

  private final RowSink sink;
  private final int bandRows;
  private final byte[][][] bands;
  private final int[] rowCounts = new int[BANDS];
  private final Semaphore filled = new Semaphore(0);

  /** Counts the free bands besides the one that the decoder is filling. */
  private final Semaphore free = new Semaphore(BANDS - 1);

  private volatile boolean helped;
  private int filling;
  private @Nullable ImageException failure;

  /** Decodes an image into a sink. */
  @FunctionalInterface
  interface Decoder {
    void decode(RowSink into) throws ImageException;
  }

  private RowHandover(int rowBytes, RowSink sink) {
    this.sink = sink;
    bandRows = Math.max(1, BAND_BYTES / rowBytes);
    bands = new byte[BANDS][bandRows][];
  }

  /** Returns when the sink has taken all rows, in order and on one thread at a time. */
  static void run(Decoder decoder, int rows, int rowBytes, RowSink sink) throws ImageException {
    if ((long) rows * rowBytes < RING_BYTES) {
      decoder.decode(sink);
      return;
    }
    RowHandover handover = new RowHandover(rowBytes, sink);
    SpareCores.forEach(
        2,
        piece -> {
          if (piece == 0) {
            handover.produce(decoder);
          } else {
            handover.consume();
          }
        });
    if (handover.failure != null) {
      throw handover.failure;
    }
  }

  private void produce(Decoder decoder) {
    try {
      decoder.decode(this);
    } catch (ImageException e) {
      failure = e;
    } finally {
      filled.release();
    }
  }

  @Override
  public void accept(byte[] row) {
    if (!helped) {
      sink.accept(row);
      return;
    }
    byte[][] band = bands[filling];
    int at = rowCounts[filling];
    if (band[at] == null) {
      band[at] = new byte[row.length];
    }
    System.arraycopy(row, 0, band[at], 0, row.length);
    if (++rowCounts[filling] == bandRows) {
      filled.release();
      free.acquireUninterruptibly();
      filling = (filling + 1) % BANDS;
      rowCounts[filling] = 0;
    }
  }

  private void consume() {
    helped = true;
    try {
      int count = bandRows;
      for (int band = 0; count == bandRows; band = (band + 1) % BANDS) {
        filled.acquireUninterruptibly();
        count = rowCounts[band];
        for (int i = 0; i < count; i++) {
          sink.accept(bands[band][i]);
        }
        free.release();
      }
    } finally {
      // If the sink has failed, the decoder must still reach its end.
      free.release(Integer.MAX_VALUE - BANDS);
    }
  }
}
