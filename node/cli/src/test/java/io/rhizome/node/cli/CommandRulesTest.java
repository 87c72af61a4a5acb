// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Walks all commands, and holds them to the rules of the command line. */
final class CommandRulesTest {
  /** The nouns that stand for no collection. */
  private static final Set<String> SINGULAR =
      Set.of("gpu", "mesh", "config", "pod", "upgrade", "bundle");

  /** The collections from which a user removes nothing, each with the verb that comes nearest. */
  private static final Map<String, String> WITHOUT_REMOVAL =
      Map.of("job", "cancel", "alert", "silence", "drift", "reset");

  private final CommandLine root = Main.commands(new Main(), "");

  private List<CommandLine> nouns() {
    return CommandTree.verbs(root).stream()
        .filter(command -> !command.getSubcommands().isEmpty())
        .toList();
  }

  private List<CommandSpec> commands() {
    return CommandTree.verbs(root).stream()
        .flatMap(command -> Stream.concat(Stream.of(command), CommandTree.verbs(command).stream()))
        .map(CommandLine::getCommandSpec)
        .filter(spec -> !(spec.userObject() instanceof ToolCommand))
        .toList();
  }

  @Test
  void theHelpFitsOneScreenAndNamesADozenCommandsThatExist() {
    String help = CliRun.of("--help").out();

    assertThat(help.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 80);
    List<String> named =
        Pattern.compile("(?m)^  (\\w+)  ")
            .matcher(help)
            .results()
            .map(row -> row.group(1))
            .toList();
    assertThat(named).hasSize(12).isSubsetOf(root.getSubcommands().keySet());
  }

  @Test
  void theFullHelpListsEveryCommand() {
    String all = "\n" + CliRun.of("help", "--all").out();

    assertThat(commands())
        .filteredOn(spec -> spec.subcommands().isEmpty())
        .allSatisfy(spec ->
            assertThat(all)
                .contains("\n " + spec.qualifiedName(" ").substring("rhizome".length()) + " "));
  }

  @Test
  void everyCollectionIsListedAndRemovedFromWithTheSameVerbs() {
    assertThat(nouns())
        .filteredOn(noun -> !SINGULAR.contains(noun.getCommandName()))
        .allSatisfy(noun ->
            assertThat(noun.getSubcommands())
                .as(noun.getCommandName())
                .containsKeys("ls", WITHOUT_REMOVAL.getOrDefault(noun.getCommandName(), "rm")));
  }

  @Test
  void aNounThatTakesAVerbTakesItsSynonyms() {
    for (CommandLine noun : nouns()) {
      Set<String> verbs = noun.getSubcommands().keySet();
      for (List<String> group : CommandTree.SYNONYMS) {
        if (group.stream().anyMatch(verbs::contains)) {
          assertThat(verbs).as(noun.getCommandName()).containsAll(group);
        }
      }
      assertThat(CommandTree.verbs(noun))
          .extracting(CommandLine::getCommandName)
          .doesNotContain("list", "delete", "remove");
    }
    assertThat(CliRun.of("model", "list", "--help")).isEqualTo(CliRun.of("model", "ls", "--help"));
  }

  @Test
  void everyCommandAndFlagIsDescribedAndSpelledAlike() {
    assertThat(commands())
        .allSatisfy(spec -> {
          String name = spec.qualifiedName(" ");
          assertThat(spec.name()).matches("[a-z]+(-[a-z]+)?");
          assertThat(spec.usageMessage().description()).as(name).isNotEmpty();
          assertThat(spec.optionsMap()).as(name).containsKeys("-h", "--help", "--debug");
          assertThat(spec.options())
              .extracting(OptionSpec::longestName)
              .as(name)
              .allMatch(flag -> flag.matches("--[a-z0-9]+(-[a-z0-9]+)*"));
          assertThat(spec.args())
              .filteredOn(argument -> !argument.hidden())
              .as(name)
              .allMatch(argument -> argument.description().length > 0);
        });
  }

  @Test
  void everyCommandThatCallsANodeTakesTheSameCredentials() {
    assertThat(commands())
        .filteredOn(spec -> spec.optionsMap().containsKey("--node"))
        .isNotEmpty()
        .allSatisfy(spec ->
            assertThat(spec.optionsMap())
                .as(spec.qualifiedName(" "))
                .containsKeys(
                    "--ca", "--api-key", "--api-key-file", "--client-key", "--operator-key"));
  }

  @Test
  void everyCommandThatListsOrShowsPrintsJsonOnRequest() {
    assertThat(commands())
        .filteredOn(spec -> List.of("ls", "show", "status").contains(spec.name()))
        .filteredOn(spec -> !spec.optionsMap().containsKey("--json"))
        .extracting(spec -> spec.qualifiedName(" "))
        .isEmpty();
  }

  @Test
  void aVerbWithoutItsNounIsUnknownAndGetsEachCommandThatHasIt() {
    Map<String, List<String>> lines = new TreeMap<>();
    for (CommandLine noun : nouns()) {
      noun.getSubcommands()
          .forEach((word, verb) ->
              lines
                  .computeIfAbsent(word, _ -> new ArrayList<>())
                  .add(verb.getCommandSpec().qualifiedName(" ")));
    }
    lines.keySet().removeAll(root.getSubcommands().keySet());

    assertThat(lines)
        .containsKeys("health", "init", "get", "delete", "rollback")
        .allSatisfy(
            (word, expected) -> assertThat(Typos.nearestCommands(root, word)).isEqualTo(expected));
    CliRun run = CliRun.of("resume", "--node", "node-2");
    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err())
        .contains("unknown command 'resume'", "did you mean: rhizome node resume\n          or: ");
  }

  @Test
  void thePluralOfANounGetsItsList() {
    assertThat(CliRun.of("nodes").err()).contains("did you mean: rhizome node ls\n");
    assertThat(CliRun.of("help", "models").err()).contains("did you mean: rhizome model ls\n");
  }

  @Test
  void aTypoGetsTheNearestCommand() {
    assertThat(CliRun.of("stauts").err()).contains("did you mean: rhizome status\n");
    assertThat(CliRun.of("retier", "node-2").err()).contains("did you mean: rhizome node retire\n");
    assertThat(CliRun.of("push", "digits.onnx").err())
        .contains("did you mean: rhizome model push\n");
    assertThat(CliRun.of("key", "lsit").err()).contains("did you mean: rhizome key ls\n");
    assertThat(CliRun.of("node", "status").err())
        .contains("unknown command 'status'", "did you mean: rhizome status\n");
  }

  @Test
  void anUnknownCommandHasNoHelp() {
    assertThat(CliRun.of("nodes", "--help")).isEqualTo(CliRun.of("nodes"));
    assertThat(CliRun.of("policy", "expand", "--help")).isEqualTo(CliRun.of("policy", "expand"));
    assertThat(CliRun.of("policy", "expand", "--help").status()).isEqualTo(2);
    assertThat(CliRun.of("policy", "--help").status()).isZero();
    assertThat(CliRun.of("node", "ls", "extra", "--help").status()).isZero();
  }
}
