// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.sources;

import io.rhizome.it.Command;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * The place where outside programs run.
 *
 * @param directory receives their settings, data and logs
 * @param address the only address that they listen on
 * @param prefix the words before each command, such as those that enter a network namespace
 */
public record ProgramHost(Path directory, String address, List<String> prefix) {
  static final Duration LIMIT = Duration.ofSeconds(60);

  public static ProgramHost loopback(Path directory) {
    return new ProgramHost(directory, "127.0.0.1", List.of());
  }

  /** Returns the programs that are not installed. */
  public static List<String> missingPrograms() {
    return missing("ffmpeg", "mediamtx", "mosquitto", "mosquitto_pub", "openssl");
  }

  /** Returns those of the given programs that are not installed. */
  public static List<String> missing(String... programs) {
    return Stream.of(programs).filter(program -> find(program).isEmpty()).toList();
  }

  /**
   * Looks in the directory {@code RHIZOME_MEDIAMTX}, on the {@code PATH}, and among Debian's
   * daemons.
   */
  static Optional<Path> find(String program) {
    String path =
        System.getenv("PATH")
            + ":/usr/sbin:"
            + System.getenv().getOrDefault("RHIZOME_MEDIAMTX", "");
    return Arrays.stream(path.split(":"))
        .map(dir -> Path.of(dir, program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private List<String> command(String program, List<String> arguments) {
    List<String> words = new ArrayList<>(prefix);
    words.add(
        find(program)
            .orElseThrow(() -> new IllegalStateException(program + " is not installed"))
            .toString());
    words.addAll(arguments);
    return words;
  }

  /** Starts a program that appends its output to the file {@code log} in the directory. */
  Process start(String log, String program, List<String> arguments) throws IOException {
    return new ProcessBuilder(command(program, arguments))
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(Redirect.appendTo(directory.resolve(log).toFile()))
        .start();
  }

  /** Starts a program, and waits until it logs a text once more. */
  Process startUntil(String text, String log, String program, List<String> arguments)
      throws IOException {
    long before = count(log, text);
    Process process = start(log, program, arguments);
    try {
      awaitLogged(log, text, before);
      return process;
    } catch (RuntimeException e) {
      process.destroyForcibly();
      throw new IllegalStateException(program + " did not start: " + lines(log), e);
    }
  }

  void awaitLogged(String log, String text, long timesBefore) {
    Awaitility.await(text).atMost(LIMIT).until(() -> count(log, text) > timesBefore);
  }

  long count(String log, String text) throws IOException {
    return lines(log).stream().filter(line -> line.contains(text)).count();
  }

  /** Returns the complete lines of a log. */
  List<String> lines(String log) throws IOException {
    Path file = directory.resolve(log);
    String text =
        Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
  }

  /** Runs a program in the directory until it ends. The arguments are separated by spaces. */
  public void run(String program, String arguments) throws IOException, InterruptedException {
    Command.run(directory, LIMIT, command(program, List.of(arguments.split(" ", -1)))).orThrow();
  }
}
