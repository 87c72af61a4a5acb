// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Runs a program that lists devices. */
public final class ProgramOutput {
  /** A driver that was asleep needs a few seconds. */
  private static final long LIMIT_SECONDS = 20;

  private static final int MAX_ERROR_CHARS = 300;

  private ProgramOutput() {}

  /** Returns the program's output. Blocks. An exception has the end of that output. */
  public static String of(ProcessBuilder command) throws IOException, InterruptedException {
    String program = command.command().get(0);
    Process process = command.redirectErrorStream(true).start();
    try {
      // The output fits in the pipe buffer, so the program can exit before it is read.
      if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException(program + " did not answer within " + LIMIT_SECONDS + " s");
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.exitValue() != 0) {
        String line = output.strip().replaceAll("\\s+", " ");
        throw new IOException(
            program + " fails: " + line.substring(Math.max(0, line.length() - MAX_ERROR_CHARS)));
      }
      return output;
    } finally {
      process.destroyForcibly();
    }
  }
}
