// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome manual}: prints the help of all commands as a manual page. */
@Command(
    name = ManualCommand.NAME,
    description = "Print the manual page, in the format of man(1).",
    footer = "Read it with: rhizome manual | man -l -")
final class ManualCommand implements Runnable {
  static final String NAME = "manual";

  private static final String HEAD =
      """
      .TH RHIZOME 1 "" Rhizome
      .SH NAME
      rhizome \\- a peer-to-peer mesh for AI inference
      .SH EXIT STATUS
      0 if the command succeeded, 1 if it failed, 2 for wrong usage.
      .SH FILES
      .TP
      /var/lib/rhizome/NAME
      The settings and data of the service rhizome@NAME.
      .TP
      /etc/rhizome/NAME.env
      Optional environment variables of that service, such as RHIZOME_HEAP.
      .SH COMMANDS
      """;

  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    PrintWriter out = spec.commandLine().getOut();
    HEAD.lines().forEach(out::println);
    print(spec.root().commandLine(), out);
  }

  private static void print(CommandLine command, PrintWriter out) {
    out.println(".SS " + command.getCommandSpec().qualifiedName(" "));
    out.println(".nf");
    command.getUsageMessage(Ansi.OFF).lines().map(ManualCommand::escape).forEach(out::println);
    out.println(".fi");
    CommandTree.verbs(command).forEach(each -> print(each, out));
  }

  /** Keeps roff from reading a line as a request, and from turning dashes into hyphens. */
  private static String escape(String line) {
    return "\\&" + line.replace("\\", "\\e").replace("-", "\\-");
  }
}
