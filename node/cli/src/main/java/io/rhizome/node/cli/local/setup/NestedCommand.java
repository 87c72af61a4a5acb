// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;

/** Runs another command in this process, so that its arguments stay out of the process list. */
public final class NestedCommand {
  private NestedCommand() {}

  /** Returns the command's standard output, or throws what the command throws. */
  public static String run(Object command, List<String> arguments, PrintWriter err)
      throws Exception {
    StringWriter out = new StringWriter();
    List<CommandLine> parsed =
        new CommandLine(command)
            .setOut(new PrintWriter(out, true))
            .setErr(err)
            .parseArgs(arguments.toArray(String[]::new))
            .asCommandLineList();
    Callable<?> last = parsed.get(parsed.size() - 1).getCommand();
    var _ = last.call();
    return out.toString();
  }
}
