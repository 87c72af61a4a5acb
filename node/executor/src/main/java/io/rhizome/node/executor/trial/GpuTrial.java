// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.trial;

import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.store.Digest;
import io.rhizome.store.FileTrees;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs a small model of a format on a GPU and on the CPU, as a node would. Blocks. */
public final class GpuTrial implements AutoCloseable {
  /** The formats that can use a GPU, by the names of their engines. */
  public static final List<String> FORMATS = List.of("onnx", "pytorch", GgufOptions.ENGINE);

  /** The allowed difference, as a share of the largest number. GPUs multiply with 10 bits. */
  private static final double TOLERANCE = 1e-2;

  private static final long MEASURE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The result of a trial. */
  public enum Verdict {
    PASSED,
    /** The format's engine cannot use the GPU. */
    SKIPPED,
    FAILED
  }

  /**
   * The result for one format on one GPU.
   *
   * @param text the speeds, or the reason
   */
  public record Outcome(Verdict verdict, String text) {}

  @SuppressWarnings("ArrayRecordComponent") // It is never compared.
  private record Measurement(double[] answer, double itemsPerSecond) {}

  private final Executor executor;
  private final @Nullable Path languageModel;
  private final Path scratch = Files.createTempDirectory("rhizome-trial");

  /**
   * Prepares trials.
   *
   * @param languageModel a GGUF file to use in place of the tiny built-in one
   */
  public GpuTrial(Executor executor, @Nullable Path languageModel) throws IOException {
    this.executor = executor;
    this.languageModel = languageModel;
  }

  /** Tries one of the {@link #FORMATS} on a GPU. */
  public Outcome run(String format, Device gpu) throws IOException, InterruptedException {
    Workload workload = workload(format);
    try {
      var _ = executor.place(id(format), workload.manifest(), new DeviceChoice(gpu), GpuRoom.AS_IS);
    } catch (InferenceException e) {
      return new Outcome(
          Verdict.SKIPPED,
          String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
    }
    try {
      Measurement onGpu = measure(workload, gpu);
      Measurement onCpu = measure(workload, Device.CPU);
      if (!agree(onCpu.answer(), onGpu.answer())) {
        return new Outcome(Verdict.FAILED, "its answers differ from the CPU's");
      }
      return new Outcome(
          Verdict.PASSED,
          String.format(
              Locale.ROOT,
              "the CPU's answers; %,.0f %s a second, and %,.0f on the CPU",
              onGpu.itemsPerSecond(),
              workload.unit(),
              onCpu.itemsPerSecond()));
    } catch (InferenceException | IOException e) {
      return new Outcome(Verdict.FAILED, InferenceException.innermostMessage(e));
    }
  }

  private Workload workload(String format) throws IOException {
    if (!format.equals(GgufOptions.ENGINE)) {
      return DigitsWorkload.of(format, unpack(format.equals("onnx") ? "digits.onnx" : "digits.pt"));
    }
    // Rounding may lead a real model to another text after a few tokens.
    return languageModel == null
        ? TextWorkload.of(unpack("tiny.gguf"), TextWorkload.TOKENS)
        : TextWorkload.of(languageModel, 1);
  }

  private Path unpack(String name) throws IOException {
    Path file = scratch.resolve(name);
    try (InputStream in = Objects.requireNonNull(GpuTrial.class.getResourceAsStream(name))) {
      Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING);
    }
    return file;
  }

  /** The first request compiles the GPU's programs, so it is not timed. */
  private Measurement measure(Workload workload, Device device)
      throws InferenceException, IOException, InterruptedException {
    Digest id = id(workload.manifest().engine());
    try {
      await(executor.load(id, workload.manifest(), workload.directory(), device));
      double[] answer = workload.run(executor, id);
      long startNanos = System.nanoTime();
      long items = 0;
      do {
        var _ = workload.run(executor, id);
        items += workload.items();
      } while (System.nanoTime() - startNanos < MEASURE_NANOS);
      return new Measurement(answer, items * 1e9 / (System.nanoTime() - startNanos));
    } finally {
      await(executor.unload(id));
    }
  }

  static boolean agree(double[] expected, double[] actual) {
    double allowed = TOLERANCE * Arrays.stream(expected).map(Math::abs).max().orElse(0);
    return expected.length == actual.length
        && IntStream.range(0, expected.length)
            .allMatch(i -> Math.abs(expected[i] - actual[i]) <= allowed);
  }

  private static Digest id(String name) {
    return Digest.sha256(name.getBytes(StandardCharsets.UTF_8));
  }

  /** The executor does not verify files, so the digest is only a name. */
  static Manifest.File describe(Path file) throws IOException {
    String name = file.getFileName().toString();
    return new Manifest.File(name, Files.size(file), id(name));
  }

  static <T> T await(CompletionStage<T> stage) throws InferenceException, InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InferenceException failure) {
        throw failure;
      }
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() throws IOException {
    FileTrees.delete(scratch);
  }
}
