// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;

/**
 * The trial of a fresh model: zeros of the declared inputs must give the declared outputs. Each
 * variable dimension is 1, or the least of some larger sizes if the model needs more, as audio and
 * image models do. A model that takes images or texts must answer a tiny one too, which pays for
 * the start of the decoder. If the engine compiles models while they run, the first calls of the
 * small batch sizes follow.
 */
final class WarmUp {
  /** Calls of a batch size until libtorch's profiling executor has specialised the graph. */
  private static final int RUNS = 3;

  private static final long[] BATCHES = {2, 4, 8};

  /** Sizes for variable dimensions if 1 is too small. */
  private static final long[] LARGER = {32, 224, 1_024, 16_384};

  /** Larger sizes must not take much memory, so they are tried on small inputs only. */
  private static final long MAX_ELEMENTS = 1 << 18;

  private static final long BUDGET_NANOS = 2_000_000_000L;

  private WarmUp() {}

  /** Runs the trial; fails with {@code UNLOADABLE} or {@code OUT_OF_MEMORY}. */
  static void run(ResidentModel resident) throws InferenceException {
    long start = System.nanoTime();
    List<Tensor> example = resident.steps().example();
    if (resident.manifest().task() != null) {
      // Only the task knows sizes that the model takes.
      trial(resident, new Sizes(1, 1), example);
      return;
    }
    Sizes sizes = fit(resident, start);
    if (!example.isEmpty()) {
      trial(resident, sizes, example);
    }
    if (!resident.model().warms()) {
      return;
    }
    repeat(resident, sizes);
    if (sizes.batch() != 1
        || !resident.manifest().inputs().stream().allMatch(TensorSpec::hasAnyBatch)) {
      return;
    }
    for (long batch : BATCHES) {
      if (System.nanoTime() - start > BUDGET_NANOS) {
        return;
      }
      Sizes more = new Sizes(batch, sizes.others());
      trial(resident, more);
      repeat(resident, more);
    }
  }

  /** The first sizes that the model takes; fails as it does with the least if it takes none. */
  private static Sizes fit(ResidentModel resident, long start) throws InferenceException {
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
            || System.nanoTime() - start > BUDGET_NANOS) {
          break;
        }
        if (takes(resident, sizes)) {
          return sizes;
        }
      }
      throw e;
    }
  }

  private static boolean takes(ResidentModel resident, Sizes sizes) throws InferenceException {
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
   * The sizes that stand for variable dimensions.
   *
   * @param batch for the first
   * @param others for all others
   */
  private record Sizes(long batch, long others) {
    /** Takes that size for all but the batch; or for the batch if only that is variable. */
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
      resident.run(inputs, resident.manifest().outputs().stream().map(TensorSpec::name).toList());
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      throw unloadable(resident.manifest(), sizes, String.valueOf(e.getMessage()), e);
    }
  }

  private static InferenceException unloadable(
      Manifest manifest, Sizes sizes, String why, Exception cause) {
    String cure = "";
    if (sizes.batch() != 1) {
      cure = "; declare a first dimension of 1 if it takes no batches";
    } else if (manifest.inputs().stream().anyMatch(spec -> spec.shape().contains(-1L))) {
      cure = "; if it needs inputs of a certain size, declare that in place of -1 with --input";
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
            + cure,
        cause);
  }
}
