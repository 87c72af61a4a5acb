// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Runs the command line of a tool, with the error messages and exit statuses of the launcher. */
public final class ToolCommands {
  private ToolCommands() {}

  /** Returns 0 on success, 1 on failure and 2 on a usage error. */
  public static int execute(Object tool, PrintWriter out, PrintWriter err, String... args) {
    CommandLine commands = new CommandLine(tool);
    commands.setOut(out);
    commands.setErr(err);
    commands.setParameterExceptionHandler((e, given) -> {
      err.println("rhizome: " + e.getMessage());
      err.println("try: " + e.getCommandLine().getCommandSpec().qualifiedName(" ") + " --help");
      return CommandLine.ExitCode.USAGE;
    });
    commands.setExecutionExceptionHandler((e, command, parsed) -> {
      if (!(e instanceof InputException
          || e instanceof ConfigException
          || e instanceof IOException)) {
        throw e;
      }
      String message = "rhizome: " + e.getMessage() + omittedCause(e);
      // The launcher's writer escapes the breaks within a line, and a failed run has a
      // traceback.
      (e instanceof IOException ? message.lines() : Stream.of(message)).forEach(err::println);
      return 1;
    });
    int status = commands.execute(args);
    out.flush();
    err.flush();
    return status;
  }

  /** Returns the cause for those exceptions whose message is only a path. */
  private static String omittedCause(Exception failure) {
    if (failure instanceof FileAlreadyExistsException) {
      return ": is not a directory; choose another name";
    }
    if (failure instanceof AccessDeniedException) {
      return ": permission denied";
    }
    return failure instanceof NoSuchFileException ? ": no such file" : "";
  }
}
