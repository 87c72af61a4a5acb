// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code rhizome help [COMMAND...]}: the same as {@code rhizome COMMAND... --help}. */
@Command(name = HelpCommand.NAME, description = "Show the help of a command.")
final class HelpCommand implements Runnable {
  static final String NAME = "help";

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "A command, such as: model push (default: list those of daily use).")
  List<String> words = List.of();

  @Option(names = "--all", description = "List every command.")
  boolean all;

  @Override
  public void run() {
    CommandLine shown = spec.root().commandLine();
    if (all) {
      spec.commandLine().getOut().print(HelpScreens.all(shown));
      return;
    }
    for (int i = 0; i < words.size(); i++) {
      CommandLine next = shown.getSubcommands().get(words.get(i));
      if (next == null) {
        throw new UnmatchedArgumentException(shown, words.subList(i, words.size()));
      }
      shown = next;
    }
    shown.usage(spec.commandLine().getOut());
  }
}
