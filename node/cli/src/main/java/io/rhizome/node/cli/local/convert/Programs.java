// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs the programs of a conversion. Blocks. */
@FunctionalInterface
interface Programs {
  /** The exit status of a program that is not installed, as in a shell. */
  int NOT_FOUND = 127;

  /**
   * Runs a program to its end, and returns its exit status.
   *
   * @param variables are added to this process's environment
   */
  int run(List<String> command, Map<String, String> variables)
      throws IOException, InterruptedException;

  /** Runs child processes that append their output to a file, and end with this process. */
  static Programs loggingTo(Path log) {
    return (command, variables) -> {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
      builder.environment().putAll(variables);
      Process process;
      try {
        process = builder.start();
      } catch (IOException e) {
        return NOT_FOUND;
      }
      Thread stopper = new Thread(process::destroyForcibly);
      Runtime.getRuntime().addShutdownHook(stopper);
      try {
        process.getOutputStream().close();
        return process.waitFor();
      } finally {
        process.destroyForcibly();
        Runtime.getRuntime().removeShutdownHook(stopper);
      }
    };
  }
}
