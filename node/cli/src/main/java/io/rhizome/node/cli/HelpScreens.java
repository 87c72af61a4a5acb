// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.Column.Overflow;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The lists of commands: the one screen of {@code --help}, and that of {@code help --all}. */
final class HelpScreens {
  private static final int WIDTH = 80;

  private static final String DAILY =
      """
      Usage: rhizome [--debug] COMMAND [--help]    or: rhizome --version

      Run a mesh:
        up        Run a node; the first one founds a mesh
        pair      Print a code with which another machine joins or connects
        join      Add this machine to a mesh, with a code or a token
        status    Show what is wrong, and a node's load
        doctor    Check this machine, with a remedy for each fault
      Use models:
        model     Push, pull, list and load models
        engine    Attach Ollama, llama.cpp or vLLM to a node
        infer     Send a request to a model
        connect   Run a local endpoint that follows the nearest node
      Manage:
        console   Print a link that signs a browser in to the web console
        node      List, drain, pause and remove nodes
        key       Create and delete the API keys of clients

      Example, beside a running `rhizome up`:
        rhizome engine add http://127.0.0.1:11434 && rhizome model ls

      `rhizome help --all` lists every command: jobs, pipelines, rollouts and more.
      """;

  private HelpScreens() {}

  /** Makes the one screen the root's help, and leaves aliases out of each noun's list. */
  static void install(CommandLine root) {
    root.getCommandSpec().usageMessage().sectionKeys(List.of(UsageMessageSpec.SECTION_KEY_HEADER));
    root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_HEADER, help -> DAILY);
    for (CommandLine noun : CommandTree.verbs(root)) {
      noun.getHelpSectionMap()
          .put(
              UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
              help -> lines(CommandTree.verbs(noun).stream(), noun));
    }
  }

  /** Lists every command, each on one line. */
  static String all(CommandLine root) {
    Stream<CommandLine> leaves =
        CommandTree.verbs(root).stream()
            .flatMap(command ->
                Stream.concat(
                    Stream.of(command).filter(HelpScreens::runsWithoutVerb),
                    CommandTree.verbs(command).stream()));
    return lines(leaves, root)
        + CommandTree.SYNONYMS.stream()
            .map(group -> String.join(" = ", group))
            .collect(Collectors.joining("; ", "\nVerbs that mean the same: ", ".\n"));
  }

  private static boolean runsWithoutVerb(CommandLine command) {
    return command.getSubcommands().isEmpty()
        || !command.getCommandSpec().positionalParameters().isEmpty();
  }

  private static String lines(Stream<CommandLine> commands, CommandLine below) {
    int prefix = below.getCommandSpec().qualifiedName(" ").length() + 1;
    Map<String, String> rows = new LinkedHashMap<>();
    commands
        .map(CommandLine::getCommandSpec)
        .forEach(spec ->
            rows.put(
                spec.qualifiedName(" ").substring(prefix),
                spec.usageMessage().description()[0].split("(?<=\\.) ", 2)[0]));
    int names = rows.keySet().stream().mapToInt(String::length).max().orElse(0) + 4;
    TextTable table =
        TextTable.forColumns(
            CommandLine.Help.defaultColorScheme(Ansi.OFF),
            new Column(names, 2, Overflow.SPAN),
            new Column(WIDTH - names, 0, Overflow.WRAP));
    table.indentWrappedLines = 0;
    rows.forEach((name, summary) -> table.addRowValues(name, summary));
    return table.toString();
  }
}
