// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.manual;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Follows a guide as its reader does: types each command of the page, and requires it to succeed. A
 * test adds only what the guide says in prose, and what stands in for the reader's own things.
 */
final class GuideReader {
  private final Terminal terminal;
  private final Map<String, String> replacements = new LinkedHashMap<>();
  private final List<Rule> preparations = new ArrayList<>();
  private final List<Rule> rules = new ArrayList<>();

  /** Something that the reader does about a command. Returns what was printed. */
  interface Step {
    String run(String command) throws IOException;
  }

  private record Rule(Pattern pattern, Step step) {
    boolean matches(String command) {
      return pattern.matcher(command).find();
    }
  }

  GuideReader(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Puts the reader's own value in place of a text in all commands. */
  GuideReader replace(String text, String own) {
    replacements.put(text, own);
    return this;
  }

  /** Takes a step once, before the first command that has the pattern. */
  GuideReader before(String regex, Step step) {
    preparations.add(new Rule(Pattern.compile(regex), step));
    return this;
  }

  /** Takes a step in place of each command that has the pattern. */
  GuideReader insteadOf(String regex, Step step) {
    rules.add(new Rule(Pattern.compile(regex), step));
    return this;
  }

  GuideReader skip(String regex, String why) {
    return insteadOf(
        regex,
        command -> {
          System.out.println("not run, because " + why + ": " + command);
          return "";
        });
  }

  /** Runs the commands of a guide, and returns what they printed. */
  String follow(Path page) throws IOException {
    StringBuilder printed = new StringBuilder();
    for (String written : PageCommands.read(page)) {
      String command = written;
      for (Map.Entry<String, String> replacement : replacements.entrySet()) {
        command = command.replace(replacement.getKey(), replacement.getValue());
      }
      printed.append(run(command));
    }
    terminal.awaitNodes();
    return printed.toString();
  }

  private String run(String command) throws IOException {
    for (Rule due : preparations.stream().filter(rule -> rule.matches(command)).toList()) {
      preparations.remove(due);
      var _ = due.step().run(command);
    }
    for (Rule rule : rules) {
      if (rule.matches(command)) {
        return rule.step().run(command);
      }
    }
    // A reader leaves a node running, and opens another window.
    boolean blocks = Terminal.STARTS_NODE.matcher(command).find() && !command.endsWith("&");
    return terminal.type(blocks ? command + " &" : command);
  }
}
