// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads the shell commands of a Markdown page. */
final class PageCommands {
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\\n(.*?)^ *```");

  /** A command ends with its line, unless a backslash continues it or a here-document follows. */
  private static final Pattern COMMAND =
      Pattern.compile("(?m)^.*<<'END'\\n(?s:.*?)^END$|^(?:.*\\\\\\n)*.+$");

  /** Two spaces tell a comment from a {@code #} in an argument. */
  private static final Pattern COMMENT = Pattern.compile(" {2,}# .*\\z");

  private PageCommands() {}

  /**
   * Returns the commands of the {@code sh} blocks in their order, without comments. Fails for a
   * block that is not marked with a known language, because it could hide a command.
   */
  static List<String> read(Path page) throws IOException {
    List<String> commands = new ArrayList<>();
    for (MatchResult block : CODE_BLOCK.matcher(Files.readString(page)).results().toList()) {
      assertThat(block.group(1))
          .as("the language of this block in %s:%n%s", page, block.group(2))
          .isIn("sh", "text", "json", "yaml", "python", "java");
      if (block.group(1).equals("sh")) {
        COMMAND
            .matcher(block.group(2))
            .results()
            .map(command -> COMMENT.matcher(command.group()).replaceFirst("").strip())
            .forEach(commands::add);
      }
    }
    return commands;
  }

  /** Saves each {@code python} block whose first line is a comment with the name of a file. */
  static void savePrograms(Path page, Path directory) throws IOException {
    for (MatchResult block : CODE_BLOCK.matcher(Files.readString(page)).results().toList()) {
      String first = block.group(2).lines().findFirst().orElse("");
      if (block.group(1).equals("python") && first.matches("# \\w+\\.py")) {
        Files.writeString(directory.resolve(first.substring(2)), block.group(2));
      }
    }
  }
}
