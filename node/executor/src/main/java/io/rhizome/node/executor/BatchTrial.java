// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Measures the batch size that roughly minimises a model's time per row, using zero tensors of
 * typical sizes. On the CPU it measures thread CPU time, because other work shares the cores.
 * There, text models save a third with 4 to 8 rows, and image models save nothing.
 */
final class BatchTrial {
  private static final int MAX_ROWS = 32;
  private static final long BUDGET_NANOS = 2_000_000_000L;

  /** The fastest of several calls counts. Short calls are repeated more often. */
  private static final int MIN_RUNS = 3;

  private static final int MAX_RUNS = 20;
  private static final long MIN_TOTAL_NANOS = 30_000_000L;

  /** The minimum relative saving of each doubling, and of the best size over a single row. */
  private static final double MIN_STEP_GAIN = 0.02;

  private static final double MIN_TOTAL_GAIN = 0.1;

  /**
   * The smallest batch within this factor of the best wins. A large batch empties the queue, so the
   * next request would run alone.
   */
  private static final double TOLERANCE = 1.05;

  /** Sizes for variable dimensions after the first: one for images, one for sequences. */
  private static final long IMAGE_SIZE = 224;

  private static final int IMAGE_RANK = 4;
  private static final long LENGTH = 32;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private BatchTrial() {}

  /** Returns the largest worthwhile batch size, or 1 if batching does not help. */
  static int mostRows(ResidentModel resident) throws InferenceException {
    if (resident.inline()
        || !resident.model().allowsBatching()
        || !isBatchable(resident.manifest())) {
      return 1;
    }
    long giveUpNanos = System.nanoTime() + BUDGET_NANOS;
    try {
      double alone = nanosPerRow(resident, 1);
      double least = alone;
      SortedMap<Integer, Double> nanosByRows = new TreeMap<>();
      nanosByRows.put(1, alone);
      for (int rows = 2; rows <= MAX_ROWS && System.nanoTime() - giveUpNanos < 0; rows *= 2) {
        double nanos = nanosPerRow(resident, rows);
        if (nanos > least * (1 - MIN_STEP_GAIN)) {
          break;
        }
        least = nanos;
        nanosByRows.put(rows, nanos);
      }
      if (least > alone * (1 - MIN_TOTAL_GAIN)) {
        return 1;
      }
      double enough = least * TOLERANCE;
      nanosByRows.values().removeIf(nanos -> nanos > enough);
      return nanosByRows.firstKey();
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      return 1; // The model rejects these sizes.
    }
  }

  private static boolean isBatchable(Manifest model) {
    return Stream.of(model.inputs(), model.outputs())
            .flatMap(List::stream)
            .allMatch(TensorSpec::hasAnyBatch)
        && model.inputs().stream().noneMatch(spec -> spec.datatype() == Datatype.BYTES);
  }

  private static double nanosPerRow(ResidentModel resident, int rows) throws InferenceException {
    List<Tensor> zeros = new ArrayList<>();
    for (TensorSpec spec : resident.manifest().inputs()) {
      long size = spec.shape().size() == IMAGE_RANK ? IMAGE_SIZE : LENGTH;
      zeros.add(Tensors.zeros(spec, resident.model().exampleShape(spec, rows, size)));
    }
    List<String> outputs = resident.manifest().outputs().stream().map(TensorSpec::name).toList();
    resident.run(zeros, outputs);
    long least = Long.MAX_VALUE;
    long wholeNanos = 0;
    for (int i = 0; i < MIN_RUNS || (wholeNanos < MIN_TOTAL_NANOS && i < MAX_RUNS); i++) {
      long start = nanos(resident);
      resident.run(zeros, outputs);
      long took = nanos(resident) - start;
      least = Math.min(least, took);
      wholeNanos += took;
    }
    return (double) least / rows;
  }

  private static long nanos(ResidentModel resident) {
    return resident.device().isGpu() ? System.nanoTime() : THREADS.getCurrentThreadCpuTime();
  }
}
