// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.engine;

import io.rhizome.simulator.cli.input.RecordingFile;
import io.rhizome.text.Excerpt;
import io.rhizome.text.TextFiles;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome sim record}. */
@Command(
    name = "record",
    description = "Time a real engine with parallel chats, for `rhizome sim fit`.",
    mixinStandardHelpOptions = true)
public final class RecordCommand implements Callable<Integer> {
  private static final int MAX_STREAMS = 256;
  private static final int MAX_ROUNDS = 100;
  private static final int MAX_TOKENS = 100_000;

  /** The rounds take turns with these multiples of the prompt's length, which shows its cost. */
  private static final List<Double> LENGTHS = List.of(1.0, 0.5, 2.0);

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "URL",
      description = "The engine's OpenAI API, such as http://127.0.0.1:8080.")
  String url = "";

  @Option(
      names = "--out",
      required = true,
      paramLabel = "FILE",
      description = "The CSV file to write.")
  Path file = Path.of("");

  @Option(
      names = "--model",
      paramLabel = "NAME",
      description = "The model; needed if the engine has several.")
  @Nullable String model;

  @Option(
      names = "--streams",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,4",
      description = "The numbers of chats to send at once; default ${DEFAULT-VALUE}.")
  List<Integer> streams = List.of();

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "How often each number is sent; default ${DEFAULT-VALUE}.")
  int rounds = 6;

  @Option(
      names = "--input",
      paramLabel = "TOKENS",
      description =
          "The usual prompt; others are half and twice as long. Default ${DEFAULT-VALUE}.")
  int input = 200;

  @Option(
      names = "--output",
      paramLabel = "TOKENS",
      description = "The longest answer; default ${DEFAULT-VALUE}.")
  int output = 64;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "A file with the engine's API key.")
  @Nullable Path keyFile;

  @Override
  public Integer call() throws IOException {
    streams.forEach(count -> requireRange("--streams", count, 1, MAX_STREAMS));
    requireRange("--rounds", rounds, 1, MAX_ROUNDS);
    requireRange("--input", input, 2, MAX_TOKENS);
    requireRange("--output", output, 2, MAX_TOKENS);
    EngineClient engine =
        new EngineClient(address(), keyFile == null ? "" : TextFiles.read(keyFile).strip());
    String name = model == null ? engine.onlyModel() : model;
    // The first answer may include the time to load the model.
    var _ = engine.chat(name, 1, input, 2);
    PrintWriter err = spec.commandLine().getErr();
    try (BufferedWriter out = Files.newBufferedWriter(file)) {
      out.write(RecordingFile.HEADER + "\n");
      for (int round = 0; round < rounds; round++) {
        for (int count : streams) {
          for (String row :
              engine.chat(
                  name, count, (int) (input * LENGTHS.get(round % LENGTHS.size())), output)) {
            out.write(row + "\n");
          }
        }
        out.flush();
        err.println("recorded round %d of %d".formatted(round + 1, rounds));
        err.flush();
      }
    }
    err.println("to fit an engine: rhizome sim fit " + file);
    return 0;
  }

  private URI address() {
    try {
      URI base = new URI(url.replaceFirst("(/v1)?/*$", "") + "/v1/");
      if (url.matches("https?://.*") && base.getHost() != null) {
        return base;
      }
    } catch (URISyntaxException e) {
      // The message below has the remedy.
    }
    throw new ParameterException(
        spec.commandLine(),
        Excerpt.of(url) + " is no URL; write one such as http://127.0.0.1:8080");
  }

  private void requireRange(String option, int value, int least, int most) {
    if (value < least || value > most) {
      throw new ParameterException(
          spec.commandLine(),
          "%s must be from %d to %d, not %d".formatted(option, least, most, value));
    }
  }
}
