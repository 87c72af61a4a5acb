// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.models.loading.ModelFormat;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts a model to ONNX. Uses the first Python that has the packages: the user's own, or else a
 * cached environment. Blocks.
 */
public final class Converter {
  /** The files of the resource folder {@code convert}. A jar cannot list them. */
  static final List<String> SCRIPTS =
      List.of(
          "boosters.py",
          "columns.py",
          "formulas.py",
          "originals.py",
          "predictors.py",
          "refusals.py",
          "table_cases.py",
          "convert.py",
          "estimators.py",
          "exported_programs.py",
          "fusion.py",
          "graphs.py",
          "int8.py",
          "int8_convolutions.py",
          "int8_products.py",
          "job.py",
          "networks.py",
          "onnx_files.py",
          "samples.py",
          "steps.py",
          "text_answers.py",
          "text_image_models.py",
          "timm_models.py",
          "transformer_models.py");

  /** A pickle loads only in the environment that saved it, so an older Python must work too. */
  private static final String IS_RECENT = "import sys; sys.exit(sys.version_info < (3, 11))";

  private final Path cache;
  private final Path log;
  private final String chosenPython;
  private final boolean trustsCode;
  private final @Nullable Path samples;
  private final Programs programs;
  private final Consumer<String> report;

  /**
   * Creates a converter.
   *
   * @param cache the folder for environments, and for the log of the last conversion
   * @param chosenPython the only interpreter to use; empty to find one
   * @param trustsCode true if the user lets even a model that looks like data run code
   * @param samples the user's own inputs, which the original answers too
   * @param report receives lines for the user
   */
  public Converter(
      Path cache,
      String chosenPython,
      boolean trustsCode,
      @Nullable Path samples,
      Consumer<String> report) {
    this(cache, chosenPython, trustsCode, samples, Programs.loggingTo(logIn(cache)), report);
  }

  Converter(
      Path cache,
      String chosenPython,
      boolean trustsCode,
      @Nullable Path samples,
      Programs programs,
      Consumer<String> report) {
    this.cache = cache;
    this.log = logIn(cache);
    this.chosenPython = chosenPython;
    this.trustsCode = trustsCode;
    this.samples = samples;
    this.programs = programs;
    this.report = report;
  }

  private static Path logIn(Path cache) {
    return cache.resolve("conversion.log");
  }

  /** The content of the script's {@code result.json}. */
  private record Outcome(JsonNode json) {
    boolean is(String outcome) {
      return json.path("outcome").asText().equals(outcome);
    }

    String text(String field) {
      return json.path(field).asText();
    }

    List<String> texts(String field) {
      return json.path(field).valueStream().map(JsonNode::asText).toList();
    }
  }

  /**
   * Converts a model. The user must have agreed to run its {@link Original#code}.
   *
   * @param work a folder for the scripts and the result
   * @throws ConfigException with the cause, if the model cannot be converted
   */
  public Conversion convert(Original original, Path work) throws IOException, InterruptedException {
    List<Samples.Sample> own =
        samples == null || original.isOfTables() ? List.of() : Samples.in(samples);
    for (Samples.Sample sample : own) {
      Samples.write(sample, sample.read(), networkSamples(work));
    }
    report.accept("converting " + original.path().getFileName() + " to ONNX");
    Conversion conversion = runScripts(original, work);
    long answered =
        conversion.cases().stream().filter(file -> Conversion.sampleOf(file).isPresent()).count();
    if (answered < own.size()) {
      report.accept(
          "note: the check leaves out %d of the %d samples, because the original does not take them as they are"
              .formatted(own.size() - answered, own.size()));
    }
    return conversion;
  }

  /** Implements {@link Quantization.Quantizer}. */
  public Path quantize(Path network, Path inputs, Path work)
      throws IOException, InterruptedException {
    DirectoryEntries.move(inputs, networkSamples(work));
    report.accept("converting the network to 8 bits");
    return runScripts(new Original(network, Original.Kind.INT8, ""), work)
        .folder()
        .resolve(Draft.NETWORK);
  }

  private static Path networkSamples(Path work) {
    return work.resolve("network-samples");
  }

  private Conversion runScripts(Original original, Path work)
      throws IOException, InterruptedException {
    Files.createDirectories(cache);
    Files.writeString(log, "");
    for (String script : SCRIPTS) {
      Files.writeString(work.resolve(script), PythonPackages.resource(script));
    }
    Outcome outcome =
        chosenPython.isEmpty() ? runInAnyPython(original, work) : runInChosenPython(original, work);
    if (outcome.is("lacking")) {
      throw failure(
          original,
          "it needs %s; name a Python that has that with --python"
              .formatted(outcome.text("message")));
    }
    if (!outcome.is("converted")) {
      throw failure(original, outcome.text("message"));
    }
    outcome.texts("notes").forEach(note -> report.accept("note: " + note));
    try (Stream<Path> cases = Files.list(output(work).resolve("cases"))) {
      return new Conversion(
          output(work).resolve("model"),
          cases.sorted().toList(),
          outcome.text("library"),
          outcome.texts("columns"));
    }
  }

  private Outcome runInChosenPython(Original original, Path work)
      throws IOException, InterruptedException {
    if (!isUsable(chosenPython)) {
      throw new ConfigException(
          "--python: '%s' is not a Python 3.11 or newer".formatted(chosenPython));
    }
    return run(chosenPython, original, work);
  }

  private Outcome runInAnyPython(Original original, Path work)
      throws IOException, InterruptedException {
    String scikitLearn = "";
    List<String> own = List.of("python3", "python");
    for (String python : own) {
      if (isUsable(python)) {
        Outcome outcome = run(python, original, work);
        if (!outcome.is("lacking")) {
          return outcome;
        }
        report.accept(
            "%s lacks %s, so a cached environment is used"
                .formatted(python, outcome.text("message")));
        scikitLearn = outcome.text("scikitLearn");
        break;
      }
    }
    Outcome outcome = run(cached(original, scikitLearn, own), original, work);
    // Only loading a pickle tells which release has saved it.
    String needed = outcome.text("scikitLearn");
    return needed.isEmpty() || needed.equals(scikitLearn)
        ? outcome
        : run(cached(original, needed, own), original, work);
  }

  private String cached(Original original, String scikitLearn, List<String> own)
      throws IOException, InterruptedException {
    return new CachedPythons(cache.resolve("python"), programs, report)
        .find(original.kind().packages, scikitLearn, own)
        .orElseThrow(() ->
            new ConfigException(
                "uv could not install the packages, as %s shows; try again, or name a Python that has them with --python"
                    .formatted(log)));
  }

  private boolean isUsable(String python) throws IOException, InterruptedException {
    return programs.run(List.of(python, "-c", IS_RECENT), Map.of()) == 0;
  }

  private Outcome run(String python, Original original, Path work)
      throws IOException, InterruptedException {
    FileTrees.delete(output(work));
    List<String> command = new ArrayList<>();
    command.add(python);
    command.add(work.resolve("convert.py").toString());
    command.add(original.kind().name().toLowerCase(Locale.ROOT));
    command.add(original.path().toAbsolutePath().toString());
    command.add(output(work).toString());
    Map<String, String> variables =
        new HashMap<>(
            Map.of(
                "HF_HUB_DISABLE_TELEMETRY", "1", "ORT_DISABLE_TELEMETRY", "1", "PYTHONUTF8", "1"));
    if (original.code().isEmpty()) {
      variables.put("HF_HUB_OFFLINE", "1");
    }
    if (trustsCode || !original.code().isEmpty()) {
      command.add("--trust-code");
    }
    if (!chosenPython.isEmpty()) {
      command.add("--any-version");
    }
    if (samples != null) {
      command.add(
          "--samples=" + (original.isOfTables() ? samples.toAbsolutePath() : networkSamples(work)));
    }
    int status = programs.run(command, variables);
    Path result = output(work).resolve("result.json");
    if (!Files.exists(result)) {
      throw failure(
          original,
          "Python ended with status %d, which may mean that memory or disk ran out"
              .formatted(status));
    }
    return new Outcome(Json.MAPPER.readTree(result.toFile()));
  }

  private static Path output(Path work) {
    return work.resolve("converted");
  }

  private ConfigException failure(Original original, String cause) {
    if (original.kind() == Original.Kind.INT8) {
      return Quantization.failure(
          "the model cannot be converted: %s. Python's output is in %s".formatted(cause, log));
    }
    return new ConfigException(
        List.of(
            original.path().getFileName() + " cannot be converted: " + cause,
            "Python's output is in " + log,
            ModelFormat.ATTACH));
  }
}
