// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Tests and warms up a newly loaded model. Zero-filled inputs must produce the declared outputs.
 * Variable dimensions are 1, or the first larger size that the model accepts; audio and image
 * models often need more. A model with encoded inputs also runs a tiny example, which initialises
 * the decoder. If the backend compiles just in time, the small batch sizes are run as well.
 */
final class WarmUp {
  /** Calls of a batch size until libtorch's profiling executor has specialised the graph. */
  private static final int RUNS = 3;

  private static final long[] BATCHES = {2, 4, 8};

  /** Sizes for variable dimensions if 1 is too small. */
  private static final long[] LARGER = {32, 224, 1_024, 16_384};

  /** Larger sizes must not take much memory, so they are tried on small inputs only. */
  private static final long MAX_ELEMENTS = 1 << 18;

  /** Counts only the model's own work, so that a busy machine gives the verdict of an idle one. */
  private static final long BUDGET_NANOS = 2_000_000_000L;

  private WarmUp() {}

  /** Runs the trial; fails with {@code UNLOADABLE} or {@code OUT_OF_MEMORY}. */
  static void run(ResidentModel resident, ExecutorClocks clocks) throws InferenceException {
    LongSupplier work = clocks.workOn(resident.device());
    long start = work.getAsLong();
    BooleanSupplier overBudget = () -> work.getAsLong() - start > BUDGET_NANOS;
    List<Tensor> example = resident.steps().example();
    if (resident.manifest().task() != null) {
      // Only the task knows which sizes the model accepts.
      trial(resident, new Sizes(1, 1), example);
      return;
    }
    Sizes sizes = fit(resident, overBudget);
    if (!example.isEmpty()) {
      trial(resident, sizes, example);
    }
    if (!resident.model().needsWarmUp()) {
      return;
    }
    repeat(resident, sizes);
    if (sizes.batch() != 1
        || !resident.manifest().inputs().stream().allMatch(TensorSpec::hasAnyBatch)) {
      return;
    }
    for (long batch : BATCHES) {
      if (overBudget.getAsBoolean()) {
        return;
      }
      Sizes more = new Sizes(batch, sizes.others());
      trial(resident, more);
      repeat(resident, more);
    }
  }

  /**
   * Returns the first sizes that the model accepts. If there are none, throws the failure of size
   * 1.
   */
  private static Sizes fit(ResidentModel resident, BooleanSupplier overBudget)
      throws InferenceException {
    Sizes least = new Sizes(1, 1);
    try {
      trial(resident, least);
      return least;
    } catch (InferenceException e) {
      for (long size : LARGER) {
        Sizes sizes = least.larger(size, resident.manifest().inputs());
        if (e.code() == Code.OUT_OF_MEMORY
            || sizes.equals(least)
            || elements(resident, sizes) > MAX_ELEMENTS
            || overBudget.getAsBoolean()) {
          break;
        }
        if (accepts(resident, sizes)) {
          return sizes;
        }
      }
      throw e;
    }
  }

  private static boolean accepts(ResidentModel resident, Sizes sizes) throws InferenceException {
    try {
      trial(resident, sizes);
      return true;
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      return false;
    }
  }

  private static long elements(ResidentModel resident, Sizes sizes) {
    return resident.manifest().inputs().stream()
        .mapToLong(spec -> Tensors.elements(shape(resident, spec, sizes)))
        .max()
        .orElse(0);
  }

  private static List<Long> shape(ResidentModel resident, TensorSpec spec, Sizes sizes) {
    return resident.model().exampleShape(spec, sizes.batch(), sizes.others());
  }

  /**
   * Concrete sizes for variable dimensions.
   *
   * @param batch the size of the first dimension
   * @param others the size of all other dimensions
   */
  private record Sizes(long batch, long others) {
    /**
     * Applies the size to all dimensions but the first, or to the first if only that is variable.
     */
    Sizes larger(long size, List<TensorSpec> inputs) {
      if (inputs.stream().anyMatch(spec -> spec.shape().lastIndexOf(-1L) > 0)) {
        return new Sizes(1, size);
      }
      return inputs.stream().anyMatch(TensorSpec::hasAnyBatch) ? new Sizes(size, 1) : this;
    }
  }

  private static void repeat(ResidentModel resident, Sizes sizes) throws InferenceException {
    for (int i = 1; i < RUNS; i++) {
      trial(resident, sizes);
    }
  }

  private static void trial(ResidentModel resident, Sizes sizes) throws InferenceException {
    List<Tensor> zeros = new ArrayList<>();
    try {
      for (var spec : resident.manifest().inputs()) {
        zeros.add(Tensors.zeros(spec, shape(resident, spec, sizes)));
      }
    } catch (ArithmeticException e) {
      throw unloadable(resident.manifest(), sizes, "its declared inputs are too large", e);
    }
    trial(resident, sizes, zeros);
  }

  private static void trial(ResidentModel resident, Sizes sizes, List<Tensor> inputs)
      throws InferenceException {
    try {
      List<String> all = resident.manifest().outputs().stream().map(TensorSpec::name).toList();
      resident.run(inputs, all, StopSignal.never());
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      String why = String.valueOf(e.getMessage());
      // A model with categories is right to refuse zeros and empty texts.
      if (e.detail() != InferenceException.Detail.UNKNOWN_CATEGORY) {
        throw unloadable(resident.manifest(), sizes, why, e);
      }
    }
  }

  private static InferenceException unloadable(
      Manifest manifest, Sizes sizes, String why, Exception cause) {
    String remedy = "";
    if (sizes.batch() != 1) {
      remedy = "; declare a first dimension of 1 if it takes no batches";
    } else if (manifest.inputs().stream().anyMatch(spec -> spec.shape().contains(-1L))) {
      remedy = "; if it needs inputs of a certain size, declare that in place of -1 with --input";
    }
    return new InferenceException(
        Code.UNLOADABLE,
        "model '"
            + manifest.name()
            + "' fails its trial with zeros at batch size "
            + sizes.batch()
            + " (inputs "
            + manifest.inputs()
            + "): "
            + why
            + remedy,
        cause);
  }
}
