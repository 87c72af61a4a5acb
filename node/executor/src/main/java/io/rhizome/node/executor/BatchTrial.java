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
 * Measures the batch size at which a model takes about the least time for each row, with zeros of
 * typical sizes. On the CPU, which others use too, processor time counts: text models save a third
 * of it with 4 to 8 rows, and image models save nothing.
 */
final class BatchTrial {
  private static final int MOST_ROWS = 32;
  private static final long BUDGET_NANOS = 2_000_000_000L;

  /** The quickest of several calls counts: more of them if they are short. */
  private static final int LEAST_RUNS = 3;

  private static final int MOST_RUNS = 20;
  private static final long LEAST_NANOS = 30_000_000L;

  /** A larger batch has to save this part of the time; all together they have to save more. */
  private static final double LEAST_STEP = 0.02;

  private static final double LEAST_GAIN = 0.1;

  /**
   * A batch may cost so much more than the best if it is smaller: large ones leave no requests that
   * wait, so that the next one runs alone.
   */
  private static final double ENOUGH = 1.05;

  /** Sizes for variable dimensions after the first: of images, and of all else, such as tokens. */
  private static final long IMAGE_SIZE = 224;

  private static final int IMAGE_RANK = 4;
  private static final long LENGTH = 32;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private BatchTrial() {}

  /** The largest first dimension that pays for calls of that model; 1 where none does. */
  static int mostRows(ResidentModel resident) throws InferenceException {
    if (resident.inline() || !mayShare(resident.manifest())) {
      return 1;
    }
    long giveUpNanos = System.nanoTime() + BUDGET_NANOS;
    try {
      double alone = nanosPerRow(resident, 1);
      double least = alone;
      SortedMap<Integer, Double> nanosByRows = new TreeMap<>();
      nanosByRows.put(1, alone);
      for (int rows = 2; rows <= MOST_ROWS && System.nanoTime() - giveUpNanos < 0; rows *= 2) {
        double nanos = nanosPerRow(resident, rows);
        if (nanos > least * (1 - LEAST_STEP)) {
          break;
        }
        least = nanos;
        nanosByRows.put(rows, nanos);
      }
      if (least > alone * (1 - LEAST_GAIN)) {
        return 1;
      }
      double enough = least * ENOUGH;
      nanosByRows.values().removeIf(nanos -> nanos > enough);
      return nanosByRows.firstKey();
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      return 1; // The model takes no such sizes.
    }
  }

  private static boolean mayShare(Manifest model) {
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
    for (int i = 0; i < LEAST_RUNS || (wholeNanos < LEAST_NANOS && i < MOST_RUNS); i++) {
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
