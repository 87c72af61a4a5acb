// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.example.Example;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Tests and warms up a newly loaded model. A signed example must get its answer. Without one,
 * inputs of zeros or else of ones must produce the declared outputs. Variable dimensions are 1, or
 * the first larger size that the model accepts; audio and image models often need more. A model
 * with encoded inputs also runs a tiny example, which initialises the decoder. If the backend
 * compiles just in time, the small batch sizes are run as well.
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
    Optional<Example> signed = resident.steps().readSignedExample();
    if (signed.isPresent()) {
      for (int i = resident.model().needsWarmUp() ? RUNS : 1; i > 0; i--) {
        answer(resident, signed.get());
      }
      return;
    }
    List<Tensor> example = resident.steps().example();
    if (resident.manifest().task() != null) {
      // Only the task knows which sizes the model accepts.
      trial(resident, Sizes.LEAST, example);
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
      Sizes more = new Sizes(batch, sizes.others(), sizes.ones());
      trial(resident, more);
      repeat(resident, more);
    }
  }

  private static void answer(ResidentModel resident, Example example) throws InferenceException {
    String failure = "model '" + resident.manifest().name() + "' fails its signed example: ";
    List<Tensor> outputs;
    try {
      List<Tensor> inputs = resident.steps().checkInputs(example.inputs());
      outputs = resident.run(inputs, List.of(), StopSignal.never());
    } catch (InferenceException e) {
      if (e.detail() == InferenceException.Detail.TIED_NEIGHBOURS) {
        // A push loads a model before it knows its tied test rows, and release 0.6 signed those
        // too.
        return;
      }
      throw e.code() == Code.OUT_OF_MEMORY || e.code() == Code.LOCAL_FAULT
          ? e
          : new InferenceException(Code.UNLOADABLE, failure + e.getMessage(), e);
    }
    Optional<String> difference = example.differenceOf(outputs, resident.device().isGpu());
    if (difference.isPresent()) {
      throw new InferenceException(Code.UNLOADABLE, failure + difference.get());
    }
  }

  /**
   * Returns the first sizes and values that the model accepts. If there are none, throws the
   * failure of zeros of size 1.
   */
  private static Sizes fit(ResidentModel resident, BooleanSupplier overBudget)
      throws InferenceException {
    Sizes least = Sizes.LEAST;
    try {
      trial(resident, least);
      return least;
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      if (accepts(resident, least.withOnes())) {
        return least.withOnes();
      }
      for (long size : LARGER) {
        Sizes sizes = least.larger(size, resident.manifest().inputs());
        if (sizes.equals(least)
            || elements(resident, sizes) > MAX_ELEMENTS
            || overBudget.getAsBoolean()) {
          break;
        }
        if (accepts(resident, sizes)) {
          return sizes;
        }
        if (accepts(resident, sizes.withOnes())) {
          return sizes.withOnes();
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
   * @param ones true to fill the inputs with ones, for a model that takes a speed, length or count
   */
  private record Sizes(long batch, long others, boolean ones) {
    static final Sizes LEAST = new Sizes(1, 1, false);

    Sizes withOnes() {
      return new Sizes(batch, others, true);
    }

    /**
     * Applies the size to all dimensions but the first, or to the first if only that is variable.
     */
    Sizes larger(long size, List<TensorSpec> inputs) {
      if (inputs.stream().anyMatch(spec -> spec.shape().lastIndexOf(-1L) > 0)) {
        return new Sizes(1, size, ones);
      }
      return inputs.stream().anyMatch(TensorSpec::hasAnyBatch) ? new Sizes(size, 1, ones) : this;
    }
  }

  private static void repeat(ResidentModel resident, Sizes sizes) throws InferenceException {
    for (int i = 1; i < RUNS; i++) {
      trial(resident, sizes);
    }
  }

  private static void trial(ResidentModel resident, Sizes sizes) throws InferenceException {
    List<Tensor> inputs = new ArrayList<>();
    try {
      for (var spec : resident.manifest().inputs()) {
        List<Long> shape = shape(resident, spec, sizes);
        inputs.add(
            sizes.ones() && spec.datatype() != Datatype.BYTES
                ? TrialValues.fill(spec, shape, () -> 1)
                : Tensors.zeros(spec, shape));
      }
    } catch (ArithmeticException e) {
      throw unloadable(resident.manifest(), sizes, "its declared inputs are too large", e);
    }
    trial(resident, sizes, inputs);
  }

  private static void trial(ResidentModel resident, Sizes sizes, List<Tensor> inputs)
      throws InferenceException {
    try {
      resident.run(inputs, resident.outputsOfTrial(), StopSignal.never());
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      String why = String.valueOf(e.getMessage());
      // A model may be right to refuse zeros, silence and empty texts.
      if (e.detail() != InferenceException.Detail.UNKNOWN_CATEGORY
          && e.detail() != InferenceException.Detail.TIED_NEIGHBOURS
          && e.detail() != InferenceException.Detail.NOT_A_NUMBER) {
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
            + "' fails its self-test with "
            + (sizes.ones() ? "ones" : "zeros")
            + " at batch size "
            + sizes.batch()
            + " (inputs "
            + manifest.inputs()
            + "): "
            + why
            + remedy
            + "; if it needs certain values, pass a valid request with --example",
        cause);
  }
}
