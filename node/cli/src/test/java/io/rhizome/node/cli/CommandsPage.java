// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static io.rhizome.node.cli.ReferencePage.code;
import static io.rhizome.node.cli.ReferencePage.codes;
import static io.rhizome.node.cli.ReferencePage.plain;

import io.rhizome.node.cli.options.NodeOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The manual's page of commands. */
final class CommandsPage {
  private final ReferencePage page = new ReferencePage("Commands", "the commands' own help");
  private List<ArgSpec> connectionFlags = List.of();

  private CommandsPage() {}

  static ReferencePage render() {
    return new CommandsPage().addAll();
  }

  private ReferencePage addAll() {
    page.paragraph(
        """
        This page lists each command with its arguments. To learn what they mean, add `--help`, as in
        `rhizome model push --help`. Most commands that call a node also take the
        [connection flags](#connection-flags). `--debug` adds the stack trace to an error, except in
        `sim` and `plan`. The exit status is 0 for success, 1 for a failure, and 2 for wrong usage.
        """);
    page.paragraph(
        CommandTree.SYNONYMS.stream()
            .map(
                group -> group.stream().map(ReferencePage::code).collect(Collectors.joining(" = ")))
            .collect(Collectors.joining("; ", "These verbs mean the same: ", ".")));
    for (CommandLine command : CommandTree.verbs(Main.commands(new Main(), ""))) {
      String name = command.getCommandName();
      CommandLine noun =
          command.getCommand() instanceof ToolCommand
              ? new CommandLine(ToolProvider.findFirst(name).orElseThrow())
              : command;
      addCommand("## ", name, noun.getCommandSpec());
      for (CommandLine verb : CommandTree.verbs(noun)) {
        addCommand("### ", name + " " + verb.getCommandName(), verb.getCommandSpec());
      }
    }
    page.paragraph("## Connection flags");
    page.table("flag", "meaning");
    for (ArgSpec flag : listed(connectionFlags)) {
      page.row(code(name(flag)), plain(String.join(" ", flag.description())));
    }
    return page;
  }

  private void addCommand(String level, String name, CommandSpec command) {
    page.paragraph(level + name);
    List<String> sentences =
        new ArrayList<>(
            List.of(
                plain(String.join(" ", command.usageMessage().description()).replace("%n", " "))));
    if (command.aliases().length > 0) {
      sentences.add("Also spelled " + codes(Stream.of(command.aliases())) + ".");
    }
    List<ArgSpec> own = new ArrayList<>(command.args());
    for (CommandSpec mixin : connectionMixins(command).toList()) {
      connectionFlags = mixin.args();
      own.removeAll(connectionFlags);
    }
    page.paragraph(String.join(" ", sentences));
    List<ArgSpec> arguments = listed(own);
    if (!arguments.isEmpty()) {
      page.paragraph(codes(arguments.stream().map(CommandsPage::name)));
    }
  }

  private static Stream<CommandSpec> connectionMixins(CommandSpec command) {
    return command.userObject() instanceof NodeOption
        ? Stream.of(command)
        : command.mixins().values().stream().flatMap(CommandsPage::connectionMixins);
  }

  /** Returns the visible arguments: the positional ones first, then the flags by name. */
  private static List<ArgSpec> listed(List<ArgSpec> arguments) {
    return arguments.stream()
        .filter(argument -> !argument.hidden() && !argument.inherited())
        .filter(argument ->
            !(argument instanceof OptionSpec flag && (flag.usageHelp() || flag.versionHelp())))
        .sorted(
            Comparator.comparing(ArgSpec::isOption)
                .thenComparing(
                    argument -> argument instanceof OptionSpec flag ? flag.longestName() : ""))
        .toList();
  }

  private static String name(ArgSpec argument) {
    if (argument instanceof OptionSpec flag) {
      return String.join(", ", flag.names());
    }
    String value = argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
    return argument.arity().min() == 0 ? "[" + value + "]" : value;
  }
}
