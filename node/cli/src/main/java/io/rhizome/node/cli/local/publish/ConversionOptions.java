// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.node.cli.local.convert.Converter;
import io.rhizome.node.cli.local.convert.Draft;
import io.rhizome.node.cli.local.convert.Original;
import io.rhizome.node.cli.local.convert.Quantization;
import io.rhizome.node.cli.local.convert.Samples;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for models that are converted before the push. */
final class ConversionOptions {
  @Option(
      names = "--trust-code",
      description =
          "Let a conversion run the model's code: a pickle, a .pt2 file, or a repository's own Python.")
  boolean trustCode;

  @Option(
      names = "--python",
      paramLabel = "PROGRAM",
      description =
          "The Python that converts (default: python3 if it has the packages, or else a cached environment).")
  String python = "";

  @Option(
      names = "--samples",
      paramLabel = "FILE",
      description =
          "Your own inputs, which join a conversion's check: a text on each line, a folder of images or recordings, or a table's rows as CSV.")
  @Nullable Path samples;

  @Option(
      names = "--precision",
      paramLabel = "TYPE",
      description =
          "int8 makes a network about a quarter as large, and faster on a CPU. It needs --samples, and is refused if too many answers change. fp32 keeps nodes from computing with 16 bits.")
  String precision = "";

  boolean quantizes() {
    return precision.equalsIgnoreCase("int8");
  }

  /** Fails before a long download or conversion if the options cannot work. */
  void validate() throws IOException {
    if (samples != null && !Files.isReadable(samples)) {
      throw new ConfigException("--samples " + samples + ": no such file, or not readable");
    }
    if (quantizes()) {
      Quantization.requireEnough(requiredSamples());
    } else if (!precision.isEmpty() && !precision.equalsIgnoreCase(ModelRuntime.FP32)) {
      throw new ConfigException(
          "--precision must be int8 or fp32, not '%s'; leave it out to let each node choose"
              .formatted(precision));
    }
  }

  private List<Samples.Sample> requiredSamples() throws IOException {
    if (samples == null) {
      throw new ConfigException(
          "--precision int8 changes the answers, so it needs your own inputs to compare them: pass --samples with a file of texts or a folder of images");
    }
    return Samples.in(samples);
  }

  void requirePrecisionFits(Original original) {
    if (quantizes() && original.isOfTables()) {
      throw new ConfigException(
          "--precision int8 is for networks, and %s is a model of tables; leave it out"
              .formatted(original.path().getFileName()));
    }
  }

  /**
   * For a model that is not converted. A user cannot tell that before a pull, so it is no error.
   */
  void noteUnusedSamples(PrintWriter err) {
    if (samples != null && !quantizes()) {
      err.println("note: --samples is not used, because this model needs no conversion");
    }
  }

  /** Returns the model with the precision that the user asked for. */
  Draft applyPrecision(Draft model, WorkFolder work, PrintWriter err)
      throws IOException, InterruptedException {
    if (precision.equalsIgnoreCase(ModelRuntime.FP32)) {
      if (!model.manifest().engine().equals(ModelFile.ONNX)) {
        throw new ConfigException(
            "--precision fp32 is for models that are ONNX or are converted to it, not for the engine '%s'; leave it out"
                .formatted(model.manifest().engine()));
      }
      return model.withParameter(ModelRuntime.PRECISION, ModelRuntime.FP32);
    }
    return quantizes()
        ? new Quantization(requiredSamples(), converter(err)::quantize, err::println)
            .apply(model, work.newFolder())
        : model;
  }

  /** Returns if the model is only data or the user agrees to run its code. Asks in a terminal. */
  void requireConsent(Original original) {
    if (original.code().isEmpty() || trustCode) {
      return;
    }
    String risk =
        "%s is %s, so converting it runs its author's code on this machine"
            .formatted(original.path().getFileName(), original.code());
    if (!Terminal.confirms(risk + ". Go on?")) {
      throw new ConfigException(risk + "; if you trust the author, pass --trust-code");
    }
  }

  Converter converter(PrintWriter err) {
    String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path root =
        cache.isEmpty()
            ? Path.of(
                System.getenv().getOrDefault("HOME", System.getProperty("user.home")), ".cache")
            : Path.of(cache);
    return new Converter(root.resolve("rhizome"), python, trustCode, samples, err::println);
  }
}
