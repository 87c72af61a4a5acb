// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import io.rhizome.node.cli.local.convert.Samples.Sample;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.tasks.ImageSteps;
import io.rhizome.node.executor.tasks.ModelTask;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Gives a network 8 bits, and compares it with the original on samples that the quantizer has not
 * seen. Both run with a node's own processing. Blocks.
 */
public final class Quantization {
  private static final int MIN_SAMPLES = 20;

  /** The quantizer gets half of the samples, but at most this many. */
  private static final int MAX_CALIBRATION_SAMPLES = 32;

  private final List<Sample> calibration;
  private final List<Sample> heldBack;
  private final Quantizer quantizer;
  private final Consumer<String> report;

  /** Writes the file with 8 bits. */
  @FunctionalInterface
  public interface Quantizer {
    /** Returns the new file, given a folder with the network's inputs and an empty one. */
    Path quantize(Path network, Path inputs, Path work) throws IOException, InterruptedException;
  }

  /** Divides the samples. {@code report} receives lines for the user. */
  public Quantization(List<Sample> samples, Quantizer quantizer, Consumer<String> report) {
    requireEnough(samples);
    this.calibration =
        Samples.spread(samples, Math.min(samples.size() / 2, MAX_CALIBRATION_SAMPLES));
    this.heldBack = new ArrayList<>(samples);
    this.heldBack.removeAll(calibration);
    this.quantizer = quantizer;
    this.report = report;
  }

  /** Refuses samples that are too few to show an agreement. */
  public static void requireEnough(List<Sample> samples) {
    if (samples.size() < MIN_SAMPLES) {
      throw new ConfigException(
          "--precision int8 needs at least %d samples, but --samples has %d"
              .formatted(MIN_SAMPLES, samples.size()));
    }
  }

  /**
   * Returns the model with 8 bits.
   *
   * @param work an empty folder
   * @throws ConfigException if it agrees with the original for too few samples
   */
  public Draft apply(Draft original, Path work) throws IOException, InterruptedException {
    Manifest model = original.manifest();
    if (!model.engine().equals(ModelFile.ONNX)) {
      throw new ConfigException(
          "--precision int8 is for networks that are ONNX or are converted to it, not for the engine '%s'; leave it out"
              .formatted(model.engine()));
    }
    Draft full = withoutSignedAnswer(original, work);
    Path loaded = newFolder(work);
    try (LocalTrial before = new LocalTrial();
        LocalTrial after = new LocalTrial()) {
      before.load(full.manifest(), full.files(), loaded);
      Path inputs = newFolder(work);
      writeInputs(model, loaded, before, inputs);
      Draft reduced = full.withNetwork(quantizer.quantize(full.network(), inputs, newFolder(work)));
      after.load(reduced.manifest(), reduced.files(), newFolder(work));
      report.accept(
          String.format(
              Locale.ROOT,
              "size: %.1f MiB with 8 bits, %.1f MiB before",
              mebibytes(reduced),
              mebibytes(full)));
      compare(model, before, after);
      return reduced;
    } catch (InferenceException e) {
      throw failure("the model does not run: " + e.getMessage());
    }
  }

  /** With 8 bits, another processor's rounding can move an answer by more than a trial allows. */
  private static Draft withoutSignedAnswer(Draft model, Path work) throws IOException {
    Path signed = model.files().get(Example.FILE);
    if (signed == null) {
      return model;
    }
    Path request = work.resolve(Example.FILE);
    new Example(Example.read(signed).inputs(), List.of(), 0).write(request);
    return model.withExample(request);
  }

  /** Writes the tensors that the network gets for each sample of the calibration. */
  private void writeInputs(Manifest model, Path loaded, LocalTrial trial, Path folder)
      throws IOException, InferenceException, InterruptedException {
    TaskSpec spec = model.task();
    ImageMemory memory = new ImageMemory(Runtime.getRuntime().maxMemory() / 2);
    try (ModelTask task =
        spec != null
            ? TaskType.load(spec, model, loaded, memory)
            : model.preprocess().isEmpty() ? null : ImageSteps.of(model, memory)) {
      for (Sample sample : calibration) {
        List<Tensor> request = sample.requestFor(model);
        // A task takes only requests that the executor has checked.
        var _ = answer(trial, sample, request);
        boolean isEncoded = request.get(0).datatype() == Datatype.BYTES;
        Samples.write(sample, task != null && isEncoded ? prepare(task, request) : request, folder);
      }
    }
  }

  /** Runs a task as far as its first call of the network, and returns the inputs of that. */
  private static List<Tensor> prepare(ModelTask task, List<Tensor> request)
      throws InferenceException {
    List<Tensor> prepared = new ArrayList<>();
    try {
      task.run(
          request,
          inputs -> {
            prepared.addAll(inputs);
            throw new InferenceException(
                InferenceException.Code.CANCELLED, "only the inputs are needed");
          });
    } catch (InferenceException e) {
      if (prepared.isEmpty()) {
        throw e;
      }
    }
    return prepared;
  }

  private void compare(Manifest model, LocalTrial before, LocalTrial after)
      throws IOException, InferenceException, InterruptedException {
    Agreement agreement = new Agreement();
    long[] fullNanos = new long[heldBack.size()];
    long[] reducedNanos = new long[heldBack.size()];
    for (int i = 0; i < heldBack.size(); i++) {
      Sample sample = heldBack.get(i);
      List<Tensor> request = sample.requestFor(model);
      long start = System.nanoTime();
      List<Tensor> right = answer(before, sample, request);
      fullNanos[i] = System.nanoTime() - start;
      List<Tensor> given = after.run(request);
      reducedNanos[i] = System.nanoTime() - start - fullNanos[i];
      agreement.add(right, given);
    }
    report.accept(
        String.format(
            Locale.ROOT,
            "speed: %.1f ms for a sample on this machine, %.1f ms before",
            medianMillis(reducedNanos),
            medianMillis(fullNanos)));
    if (!agreement.hasEvidence()) {
      throw failure(
          "the original finds nothing in the samples, so they show no agreement; pass others");
    }
    String result =
        "%d of %d held-back samples have %s; %d%% are required"
            .formatted(
                agreement.count(),
                heldBack.size(),
                agreement.describeRules(),
                Agreement.MIN_PERCENT);
    if (100 * agreement.count() < (long) Agreement.MIN_PERCENT * heldBack.size()) {
      throw failure("only " + result);
    }
    report.accept("agreement: " + result);
  }

  private static List<Tensor> answer(LocalTrial trial, Sample sample, List<Tensor> request)
      throws InterruptedException {
    try {
      return trial.run(request);
    } catch (InferenceException e) {
      throw sample.refusal("does not fit the model: " + e.getMessage());
    }
  }

  private static double medianMillis(long[] nanos) {
    return Arrays.stream(nanos).sorted().toArray()[nanos.length / 2] / 1e6;
  }

  private static double mebibytes(Draft model) {
    return model.manifest().files().stream().mapToDouble(Manifest.File::bytes).sum() / (1 << 20);
  }

  private static Path newFolder(Path work) throws IOException {
    return Files.createTempDirectory(work, "");
  }

  static ConfigException failure(String cause) {
    return new ConfigException(
        List.of(
            "--precision int8: " + cause,
            "Nothing was pushed. Leave out --precision to keep the model's own."));
  }
}
