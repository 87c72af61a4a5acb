// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.engine;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.cli.input.RecordingFile;
import io.rhizome.simulator.conversation.EngineFit;
import io.rhizome.simulator.conversation.EngineModel;
import io.rhizome.simulator.conversation.Recording;
import io.rhizome.simulator.scenario.ModelSetup;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome sim fit}. */
@Command(
    name = "fit",
    description = "Fit the simulated engine to a recording of a real one.",
    mixinStandardHelpOptions = true)
public final class FitCommand implements Callable<Integer> {
  /** A fit that misses its own recording by more than this share deserves a warning. */
  private static final double MAX_ERROR = 0.15;

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "FILE", description = "A recording of `rhizome sim record`.")
  Path file = Path.of("");

  @Option(
      names = "--check",
      paramLabel = "FILE",
      description = "Another recording, to compare with what the fitted engine predicts.")
  @Nullable Path check;

  @Option(
      names = "--slots",
      paramLabel = "N",
      description = "The requests that the real engine runs at once; default ${DEFAULT-VALUE}.")
  int slots = ModelSetup.Engine.DEFAULT.slots();

  @Option(
      names = "--chunk",
      paramLabel = "TOKENS",
      description =
          "The prompt tokens that the real engine reads in one step; default ${DEFAULT-VALUE}.")
  int chunk = ModelSetup.Engine.DEFAULT.chunk();

  @Option(names = "--json", description = "Print one JSON object.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    if (slots < 1 || chunk < 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--slots and --chunk must be at least 1, not %d and %d".formatted(slots, chunk));
    }
    PrintWriter err = spec.commandLine().getErr();
    Recording recording = read(file, err);
    Recording other = check == null ? null : read(check, err);
    EngineModel model = EngineFit.of(recording, slots, chunk);
    List<Recording.Comparison> fitted = recording.compare(model);
    List<Recording.Comparison> predicted = other == null ? List.of() : other.compare(model);
    if (fitted.size() == 1) {
      err.println(
          "warning: %s: has only one number of parallel requests, so stream is a guess; record with --streams 1,4"
              .formatted(file));
    }
    if (fitted.stream().anyMatch(row -> Math.abs(row.error()) > MAX_ERROR)) {
      err.println(
          "warning: %s: the fit is poor; check --slots and --chunk, and record while nothing else uses the machine"
              .formatted(file));
    }
    if (json) {
      printJson(model, fitted, predicted);
    } else {
      printText(model, fitted, predicted);
    }
    return 0;
  }

  private static Recording read(Path file, PrintWriter err) throws IOException {
    return new Recording(RecordingFile.read(file).tell(err::println));
  }

  /** Returns the fields as a scenario writes them. */
  private static Map<String, Object> fields(EngineModel model) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("prefill", Math.max(1, Math.min(100_000_000, Math.round(model.prefillPerSecond()))));
    fields.put("token", micros(model.tokenNanos()));
    fields.put("stream", micros(model.streamNanos()));
    fields.put("context", micros(model.contextNanos()));
    fields.put("slots", model.slots());
    fields.put("chunk", model.chunkTokens());
    return fields;
  }

  private static String micros(double nanos) {
    return Math.round(nanos / 1e3) + "us";
  }

  private void printText(
      EngineModel model, List<Recording.Comparison> fitted, List<Recording.Comparison> predicted) {
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        fields(model).entrySet().stream()
            .map(field -> field.getKey() + ": " + field.getValue())
            .collect(Collectors.joining(", ", "engine: {", "}")));
    out.println(
        "medians in ms  streams  answers  first token  simulated  whole answer  simulated    error");
    fitted.forEach(row -> out.println(line("fitted", row)));
    predicted.forEach(row -> out.println(line("predicted", row)));
  }

  private static String line(String kind, Recording.Comparison row) {
    return String.format(
        Locale.ROOT,
        "%-13s  %7d  %7d  %11.1f  %9.1f  %12.1f  %9.1f  %+6.1f%%",
        kind,
        row.streams(),
        row.answers(),
        row.firstToken(),
        row.simulatedFirstToken(),
        row.latency(),
        row.simulatedLatency(),
        100 * row.error());
  }

  private void printJson(
      EngineModel model, List<Recording.Comparison> fitted, List<Recording.Comparison> predicted) {
    ObjectNode root = new ObjectMapper().createObjectNode();
    root.set("engine", new ObjectMapper().valueToTree(fields(model)));
    addRows(root.putArray("fitted"), fitted);
    addRows(root.putArray("predicted"), predicted);
    spec.commandLine().getOut().println(root);
  }

  private static void addRows(ArrayNode array, List<Recording.Comparison> rows) {
    for (Recording.Comparison row : rows) {
      array
          .addObject()
          .put("streams", row.streams())
          .put("answers", row.answers())
          .put("first_token_ms", row.firstToken())
          .put("simulated_first_token_ms", row.simulatedFirstToken())
          .put("latency_ms", row.latency())
          .put("simulated_latency_ms", row.simulatedLatency())
          .put("error", row.error());
    }
  }
}
