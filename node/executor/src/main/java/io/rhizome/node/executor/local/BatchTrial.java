// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Runs a {@link BatchSizeSearch} on a loaded model, using zero tensors of typical sizes. On the CPU
 * it measures thread CPU time, because other work shares the cores. There, text models save a third
 * with 4 to 8 rows, and image models save nothing.
 */
final class BatchTrial {

  private static final long BUDGET_NANOS = 2_000_000_000L;

  /** Sizes for variable dimensions after the first: one for images, one for sequences. */
  private static final long IMAGE_SIZE = 224;

  private static final int IMAGE_RANK = 4;
  private static final long LENGTH = 32;

  private BatchTrial() {}

  /** Returns the largest worthwhile batch size, or 1 if batching does not help. */
  static int mostRows(ResidentModel resident, ExecutorClocks clocks) throws InferenceException {
    if (resident.inline()
        || !resident.model().allowsBatching()
        || !isBatchable(resident.manifest())) {
      return 1;
    }
    LongSupplier work = clocks.workOn(resident.device());
    long giveUpNanos = work.getAsLong() + BUDGET_NANOS;
    try {
      return BatchSizeSearch.mostRows(
          rows -> time(resident, rows, work), () -> work.getAsLong() - giveUpNanos < 0);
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

  private static long time(ResidentModel resident, int rows, LongSupplier clock)
      throws InferenceException {
    List<Tensor> zeros = new ArrayList<>();
    for (TensorSpec spec : resident.manifest().inputs()) {
      long size = spec.shape().size() == IMAGE_RANK ? IMAGE_SIZE : LENGTH;
      zeros.add(Tensors.zeros(spec, resident.model().exampleShape(spec, rows, size)));
    }
    List<String> outputs = resident.manifest().outputs().stream().map(TensorSpec::name).toList();
    long start = clock.getAsLong();
    resident.run(zeros, outputs, StopSignal.never());
    return clock.getAsLong() - start;
  }
}
