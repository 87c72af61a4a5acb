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
        Every command takes `--help`. `--debug` adds the stack trace to an error, except in `sim`
        and `plan`. The exit status is 0 for success, 1 for a failure, and 2 for wrong usage.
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
    addArguments(connectionFlags);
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
      sentences.add("Takes the [connection flags](#connection-flags).");
    }
    if (own.removeIf(flag -> List.of(flag.description()).equals(List.of("Print JSON.")))) {
      sentences.add("`--json` prints JSON.");
    }
    page.paragraph(String.join(" ", sentences));
    addArguments(own);
  }

  private static Stream<CommandSpec> connectionMixins(CommandSpec command) {
    return command.userObject() instanceof NodeOption
        ? Stream.of(command)
        : command.mixins().values().stream().flatMap(CommandsPage::connectionMixins);
  }

  private void addArguments(List<ArgSpec> arguments) {
    List<ArgSpec> listed =
        arguments.stream()
            .filter(argument -> !argument.hidden() && !argument.inherited())
            .filter(argument ->
                !(argument instanceof OptionSpec flag && (flag.usageHelp() || flag.versionHelp())))
            .sorted(
                Comparator.comparing(ArgSpec::isOption)
                    .thenComparing(
                        argument -> argument instanceof OptionSpec flag ? flag.longestName() : ""))
            .toList();
    if (!listed.isEmpty()) {
      page.table("argument", "meaning");
    }
    for (ArgSpec argument : listed) {
      String required =
          argument.isOption() && argument.required() && argument.group() == null
              ? " Required."
              : "";
      page.row(code(usage(argument)), plain(String.join(" ", argument.description())) + required);
    }
  }

  private static String usage(ArgSpec argument) {
    String value = argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
    if (argument.arity().min() == 0) {
      value = "[" + value + "]";
    }
    if (argument instanceof OptionSpec flag) {
      return String.join(", ", flag.names()) + (flag.typeInfo().isBoolean() ? "" : " " + value);
    }
    return value;
  }
}
