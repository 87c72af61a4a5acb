// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A finished command.
 *
 * @param words the command and its arguments
 * @param exit the exit status
 * @param out the standard output
 * @param err the standard error output
 */
public record Command(List<String> words, int exit, String out, String err) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * Runs a command to completion. On timeout, kills it and its children and throws an {@link
   * IllegalStateException} with its output.
   */
  public static Command run(Path directory, Duration limit, List<String> words)
      throws IOException, InterruptedException {
    Path out = Files.createTempFile("rhizome-command", ".out");
    Path err = Files.createTempFile("rhizome-command", ".err");
    try {
      ProcessBuilder builder = new ProcessBuilder(words).directory(directory.toFile());
      clearRhizomeEnvironment(builder);
      Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
      process.getOutputStream().close();
      boolean ended = false;
      try {
        ended = process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
      } finally {
        if (!ended) {
          process.descendants().forEach(ProcessHandle::destroyForcibly);
          process.destroyForcibly().waitFor();
        }
      }
      Command command =
          new Command(
              List.copyOf(words),
              process.exitValue(),
              Files.readString(out),
              Files.readString(err));
      if (!ended) {
        throw new IllegalStateException("timed out after " + limit + ": " + command.describe());
      }
      return command;
    } finally {
      Files.delete(out);
      Files.delete(err);
    }
  }

  /** Removes the caller's {@code RHIZOME_*} variables from a child's environment. */
  public static void clearRhizomeEnvironment(ProcessBuilder builder) {
    builder.environment().keySet().removeIf(name -> name.startsWith("RHIZOME_"));
  }

  /**
   * Returns this command if it succeeded, or throws an {@link IllegalStateException} with its
   * output.
   */
  public Command orThrow() {
    if (exit != 0) {
      throw new IllegalStateException(describe());
    }
    return this;
  }

  /** Parses the standard output as JSON, or throws {@link IllegalStateException}. */
  public JsonNode json() {
    try {
      return JSON.readTree(out);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("not JSON: " + describe(), e);
    }
  }

  private String describe() {
    return "'" + String.join(" ", words) + "' ended with " + exit + "\n" + out + err;
  }
}
