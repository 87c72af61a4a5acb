// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.local.TrialValues.DIGIT;
import static io.rhizome.node.executor.local.TrialValues.HUNDRED;
import static io.rhizome.node.executor.local.TrialValues.LARGE;
import static io.rhizome.node.executor.local.TrialValues.LARGE_SIGNED;
import static io.rhizome.node.executor.local.TrialValues.NEGATIVE;
import static io.rhizome.node.executor.local.TrialValues.UNIT;
import static io.rhizome.node.executor.local.TrialValues.ZERO;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * Tests whether a model answers each row from that row alone. Not thread-safe.
 *
 * <p>A round joins two random requests, and then replaces them in turn. After each step:
 *
 * <ul>
 *   <li>Both requests must get the answers that they get alone, apart from {@link Rounding}.
 *   <li>The request that stayed must get exactly its previous answer. The call has the same shape,
 *       so rounding explains no difference, and even a leak of one bit shows.
 * </ul>
 *
 * <p>An output that is the same for all rows shows nothing, so it fails the trial too.
 */
final class RowTrial {
  /** All nodes try the same inputs. */
  private static final long SEED = 1;

  /** The values of each step. Each of the two requests meets a much larger neighbour. */
  private static final List<TrialValues> SHORT_ROUND =
      List.of(UNIT, UNIT, HUNDRED, UNIT, UNIT, LARGE);

  private static final List<TrialValues> LONG_ROUND =
      List.of(
          DIGIT,
          DIGIT,
          NEGATIVE,
          UNIT,
          ZERO,
          NEGATIVE,
          HUNDRED,
          ZERO,
          LARGE,
          UNIT,
          UNIT,
          LARGE_SIGNED,
          LARGE_SIGNED,
          LARGE,
          ZERO,
          HUNDRED);

  /** Sizes for variable dimensions after the first. Most rounds use the first that is accepted. */
  private static final long[] SIZES = {7, 32, 224, 1_024, 16_384};

  /** Variable dimensions grow only until a row has this many elements, which bounds the memory. */
  private static final long MAX_ROW_ELEMENTS = 1 << 18;

  /** A slow model whose requests are never joined may pass after its first round. */
  private static final long SLOW_NANOS = 200_000_000L;

  private static final long BUDGET_NANOS = 30_000_000_000L;

  private final ResidentModel resident;
  private final LongSupplier work;
  private final StopSignal stop;
  private final long startNanos;
  private final SplittableRandom random = new SplittableRandom(SEED);

  /** The names of the outputs that differed between two rows of a round. */
  private final Set<String> varied = new HashSet<>();

  /** A request and the answer that it gets alone. */
  private record Sample(List<Tensor> inputs, List<Tensor> alone) {}

  /** Ends the trial. The message says why the model did not pass. */
  static final class NotShownException extends Exception {
    private static final long serialVersionUID = 1L;

    /** True if rows were seen to affect each other. Otherwise the trial has shown nothing. */
    final boolean isDisproved;

    NotShownException(String reason) {
      this(reason, false);
    }

    NotShownException(String reason, boolean isDisproved) {
      super(reason);
      this.isDisproved = isDisproved;
    }
  }

  /**
   * Prepares one trial of a model whose inputs are numbers, and whose tensors take any batch size.
   *
   * @param work the clock of the model's work, in nanoseconds
   * @param stop ends the trial, also in the middle of a call
   */
  RowTrial(ResidentModel resident, LongSupplier work, StopSignal stop) {
    this.resident = resident;
    this.work = work;
    this.stop = stop;
    this.startNanos = work.getAsLong();
  }

  /**
   * Returns if the model passes. Blocks.
   *
   * @param mostRows the most rows that requests will be joined to; 1 if they are only split
   * @param typicalSize the size of an input's other variable dimensions in such a batch
   * @throws InferenceException if the model fails for joined requests that it answers alone
   */
  void run(int mostRows, ToLongFunction<TensorSpec> typicalSize)
      throws NotShownException, InferenceException {
    long size = runFirstRound();
    if (mostRows == 1 && spentNanos() > SLOW_NANOS && constantOutput().isEmpty()) {
      return;
    }
    requireAccepted(runRound(LONG_ROUND, 1, 2, input -> size));
    if (resident.manifest().inputs().stream().anyMatch(RowTrial::hasVariableRows)) {
      // A model that squeezes dimensions of size 1 may then take the batch for one of them.
      runRound(SHORT_ROUND, 2, 1, input -> 1);
    }
    if (mostRows > 1) {
      requireAccepted(runRound(SHORT_ROUND, mostRows - mostRows / 2, mostRows / 2, typicalSize));
    }
    Optional<String> constant = constantOutput();
    if (constant.isPresent()) {
      throw new NotShownException(
          "output '%s' was the same for all test inputs, which shows nothing"
              .formatted(constant.get()));
    }
  }

  /** Returns the size that the model accepted for its variable dimensions. */
  private long runFirstRound() throws NotShownException, InferenceException {
    for (long size : SIZES) {
      if (fitsInMemory(size) && runRound(SHORT_ROUND, 1, 1, input -> size)) {
        return size;
      }
    }
    throw refused();
  }

  private boolean fitsInMemory(long size) {
    return resident.manifest().inputs().stream()
        .filter(RowTrial::hasVariableRows)
        .map(input -> resident.model().exampleShape(input, 1, size))
        .allMatch(shape -> Tensors.elements(shape) <= MAX_ROW_ELEMENTS);
  }

  private static boolean hasVariableRows(TensorSpec input) {
    return input.shape().lastIndexOf(-1L) > 0;
  }

  /** Returns false if the model refuses the inputs. */
  private boolean runRound(
      List<TrialValues> steps, int firstRows, int secondRows, ToLongFunction<TensorSpec> size)
      throws NotShownException, InferenceException {
    Sample[] pair = new Sample[2];
    List<List<Tensor>> previous = List.of();
    Map<String, Tensor> firstSeen = new HashMap<>();
    for (int step = 0; step < steps.size(); step++) {
      int replaced = step % 2;
      Optional<Sample> next = sample(steps.get(step), replaced == 0 ? firstRows : secondRows, size);
      if (next.isEmpty()) {
        return false;
      }
      pair[replaced] = next.get();
      if (step > 0) {
        List<List<Tensor>> answers = runJoined(pair[0], pair[1]);
        if (step > 1) {
          requireUnchanged(previous.get(1 - replaced), answers.get(1 - replaced));
          noteVariation(answers.get(1 - replaced), firstSeen);
        }
        previous = answers;
      }
    }
    return true;
  }

  /** Runs a random request alone. Narrows its values until the model accepts them. */
  private Optional<Sample> sample(TrialValues wanted, int rows, ToLongFunction<TensorSpec> size)
      throws NotShownException {
    // After an index out of range, CUDA fails every call of this process.
    TrialValues values = resident.device().isGpu() && wanted.isWide() ? UNIT : wanted;
    Optional<Sample> sample = runAlone(draw(values, values, rows, size));
    if (sample.isPresent() || values == UNIT) {
      return sample;
    }
    if (resident.manifest().inputs().size() > 1) {
      // Further inputs, such as masks and token types, often take only 0 and 1.
      sample = runAlone(draw(values, UNIT, rows, size));
    }
    return sample.isPresent() ? sample : sample(values.narrower(), rows, size);
  }

  private List<Tensor> draw(
      TrialValues first, TrialValues others, int rows, ToLongFunction<TensorSpec> size) {
    List<Tensor> inputs = new ArrayList<>();
    for (TensorSpec spec : resident.manifest().inputs()) {
      List<Long> shape = resident.model().exampleShape(spec, rows, size.applyAsLong(spec));
      inputs.add((inputs.isEmpty() ? first : others).draw(spec, shape, random));
    }
    return inputs;
  }

  private Optional<Sample> runAlone(List<Tensor> inputs) throws NotShownException {
    if (spentNanos() > BUDGET_NANOS) {
      throw tooSlow();
    }
    try {
      return Optional.of(new Sample(inputs, resident.call(inputs, stop)));
    } catch (InferenceException refusal) {
      if (stop.isRaised()) {
        throw tooSlow();
      }
      return Optional.empty();
    }
  }

  /** Returns the answers of two requests in one call, which must be those that they get alone. */
  private List<List<Tensor>> runJoined(Sample first, Sample second)
      throws NotShownException, InferenceException {
    List<List<Tensor>> requests = List.of(first.inputs(), second.inputs());
    List<Tensor> outputs = resident.call(BatchRows.join(requests), stop);
    List<List<Tensor>> answers = BatchRows.split(outputs, requests);
    for (int i = 0; i < outputs.size(); i++) {
      double allowed = Rounding.allowedIn(outputs.get(i), resident.device());
      requireAgreement(first.alone().get(i), answers.get(0).get(i), allowed);
      requireAgreement(second.alone().get(i), answers.get(1).get(i), allowed);
    }
    return answers;
  }

  private static void requireUnchanged(List<Tensor> before, List<Tensor> after)
      throws NotShownException {
    for (int i = 0; i < before.size(); i++) {
      requireAgreement(before.get(i), after.get(i), 0);
    }
  }

  private static void requireAgreement(Tensor one, Tensor other, double allowed)
      throws NotShownException {
    if (!Rounding.agree(one, other, allowed)) {
      throw new NotShownException(
          "output '%s' depends on the other rows of a call, or is random".formatted(one.name()),
          /* isDisproved= */ true);
    }
  }

  /** Rows with NaN do not count, because NaN would hide a leak. */
  private void noteVariation(List<Tensor> answer, Map<String, Tensor> firstSeen) {
    for (List<Tensor> row : BatchRows.parts(answer, 1)) {
      for (Tensor output : row) {
        if (!varied.contains(output.name())
            && Rounding.floats(output).noneMatch(Double::isNaN)
            && !Rounding.agree(
                firstSeen.computeIfAbsent(output.name(), name -> output), output, 0)) {
          varied.add(output.name());
        }
      }
    }
  }

  private Optional<String> constantOutput() {
    return resident.manifest().outputs().stream()
        .map(TensorSpec::name)
        .filter(name -> !varied.contains(name))
        .findFirst();
  }

  private long spentNanos() {
    return work.getAsLong() - startNanos;
  }

  private static void requireAccepted(boolean accepted) throws NotShownException {
    if (!accepted) {
      throw refused();
    }
  }

  private static NotShownException tooSlow() {
    return new NotShownException("the model is too slow to compare rows joined and alone");
  }

  private static NotShownException refused() {
    return new NotShownException("the model refuses random test inputs, which shows nothing");
  }
}
