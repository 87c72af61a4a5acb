// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The result of a short run of a local program.
 *
 * @param output the start of its standard output and error
 */
record ProgramAnswer(boolean succeeded, String output) {
  private static final long LIMIT_SECONDS = 30;
  private static final int MAX_OUTPUT_BYTES = 16 << 10;

  /** Runs a program. Returns empty if it is not installed. */
  static Optional<ProgramAnswer> of(List<String> command) {
    Process process;
    try {
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException e) {
      return Optional.empty();
    }
    try (InputStream out = process.getInputStream()) {
      // The output fits in the pipe buffer, so the program can exit before it is read.
      if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
        return Optional.of(new ProgramAnswer(false, "no answer within " + LIMIT_SECONDS + " s"));
      }
      String output = new String(out.readNBytes(MAX_OUTPUT_BYTES), StandardCharsets.UTF_8);
      return Optional.of(new ProgramAnswer(process.exitValue() == 0, output.strip()));
    } catch (IOException e) {
      return Optional.of(new ProgramAnswer(false, String.valueOf(e.getMessage())));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(new ProgramAnswer(false, "interrupted"));
    } finally {
      process.destroyForcibly();
    }
  }

  /** Returns the line that names a version, or else the first. */
  String headline() {
    return output
        .lines()
        .filter(line -> line.contains("version"))
        .findFirst()
        .or(() -> output.lines().findFirst())
        .orElse("no output");
  }
}
