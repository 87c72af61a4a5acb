// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Commands print a status code after a node's error, so a remedy in it needs a visible end. */
class RemedyWordsTest {
  private static final Pattern BARE_COMMAND = Pattern.compile("\".*(:|\\brun) rhizome [a-z]");

  @Test
  void theMessagesOfANodeHaveTheirCommandsInBackticks() throws IOException {
    List<Path> sources = new ArrayList<>();
    try (Stream<Path> modules = Files.list(Path.of(".."))) {
      for (Path main : modules.map(module -> module.resolve("src/main/java")).toList()) {
        if (Files.isDirectory(main) && !main.startsWith("../cli")) {
          try (Stream<Path> files = Files.walk(main)) {
            files.filter(Files::isRegularFile).forEach(sources::add);
          }
        }
      }
    }
    List<String> lines = new ArrayList<>();
    for (Path source : sources) {
      Files.readAllLines(source).stream().filter(BARE_COMMAND.asPredicate()).forEach(lines::add);
    }

    assertThat(sources).isNotEmpty();
    assertThat(lines).isEmpty();
  }
}
