// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Decides how a loaded model is batched. A {@link BatchSizeSearch} finds the size that pays, and a
 * {@link RowTrial} must then show that batches change no answer.
 *
 * <p>The search uses zero tensors of typical sizes. On the CPU it measures thread CPU time, because
 * other work shares the cores. There, text models save a third with 4 to 8 rows, and image models
 * save nothing.
 */
final class BatchTrial {

  private static final long BUDGET_NANOS = 2_000_000_000L;

  /** A model's loop may never end for a random input, and all loads share one thread. */
  private static final long ROW_TRIAL_LIMIT_NANOS = 120_000_000_000L;

  /** Sizes for variable dimensions after the first: one for images, one for sequences. */
  private static final long IMAGE_SIZE = 224;

  private static final int IMAGE_RANK = 4;
  private static final long LENGTH = 32;

  private static final String NO_GAIN = "larger calls were not faster on this node";

  private BatchTrial() {}

  /**
   * Tries a model that serves no requests yet. Blocks, but begins no call of the model once it is
   * unwanted.
   */
  static Batching decide(ResidentModel resident, ExecutorClocks clocks, BooleanSupplier unwanted)
      throws InferenceException {
    Map<String, String> parameters = resident.manifest().parameters();
    Optional<Batching> ruledOut =
        Batching.forbiddenBy(parameters)
            .or(() -> obstacle(resident).map(why -> untested(resident, why)));
    if (ruledOut.isPresent()) {
      return ruledOut.get();
    }
    LongSupplier work = clocks.workOn(resident.device());
    int rows =
        Math.min(
            fastestRows(resident, work, new StopSignal(unwanted)),
            Batching.allowedRows(parameters));
    if (rows == 1 && !resident.steps().runsInParts()) {
      return untested(resident, NO_GAIN);
    }
    try {
      new RowTrial(resident, work, clocks.stopAfter(ROW_TRIAL_LIMIT_NANOS, unwanted))
          .run(rows, BatchTrial::typicalSize);
    } catch (RowTrial.NotShownException e) {
      String why = String.valueOf(e.getMessage());
      return e.isDisproved ? Batching.off(why) : untested(resident, why);
    } catch (InferenceException | RuntimeException | OutOfMemoryError e) {
      // The model has passed its warm-up, so it can still serve each request alone.
      return Batching.off("the self-test of joined rows failed: " + e.getMessage());
    }
    return new Batching(
        rows, true, rows == 1 ? NO_GAIN : "test rows got the same answers joined as alone");
  }

  /**
   * Returns the decision for a model about which the trial says nothing. The rows of a converted
   * model of tables are still independent: it has only steps that score each row by itself.
   */
  private static Batching untested(ResidentModel resident, String reason) {
    return new Batching(1, TableSchema.isIn(resident.manifest()), reason);
  }

  /** Returns the largest worthwhile batch size, or 1 if batching does not help. */
  private static int fastestRows(ResidentModel resident, LongSupplier work, StopSignal stop)
      throws InferenceException {
    long giveUpNanos = work.getAsLong() + BUDGET_NANOS;
    try {
      return BatchSizeSearch.mostRows(
          rows -> time(resident, rows, work, stop), () -> work.getAsLong() - giveUpNanos < 0);
    } catch (InferenceException e) {
      if (e.code() == Code.OUT_OF_MEMORY) {
        throw e;
      }
      return 1; // The model rejects these sizes, or is unwanted.
    }
  }

  /** Returns the reason why the model cannot be tried, if there is one. */
  private static Optional<String> obstacle(ResidentModel resident) {
    Manifest model = resident.manifest();
    if (resident.inline() || !resident.model().allowsBatching()) {
      return Optional.of("the engine '" + model.engine() + "' runs each request alone");
    }
    for (TensorSpec input : model.inputs()) {
      if (input.datatype() == Datatype.BYTES) {
        return Optional.of("input '" + input.name() + "' holds strings, which cannot be tried");
      }
    }
    return Stream.concat(model.inputs().stream(), model.outputs().stream())
        .filter(spec -> !spec.hasAnyBatch())
        .findFirst()
        .map(spec -> "the first dimension of " + spec + " is not -1");
  }

  private static long typicalSize(TensorSpec input) {
    return input.shape().size() == IMAGE_RANK ? IMAGE_SIZE : LENGTH;
  }

  private static long time(ResidentModel resident, int rows, LongSupplier clock, StopSignal stop)
      throws InferenceException {
    List<Tensor> zeros = new ArrayList<>();
    for (TensorSpec spec : resident.manifest().inputs()) {
      zeros.add(Tensors.zeros(spec, resident.model().exampleShape(spec, rows, typicalSize(spec))));
    }
    long start = clock.getAsLong();
    resident.calls(stop).runInParts(zeros);
    return clock.getAsLong() - start;
  }
}
