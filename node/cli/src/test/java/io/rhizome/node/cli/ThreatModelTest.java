// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Keeps the column "cannot" of the threat model's table and the tests that prove it in step. A
 * test's Javadoc ends with a paragraph that begins with {@link #MARK}, and quotes clauses exactly.
 */
final class ThreatModelTest {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final String PAGE = "docs/design/threat-model.md";
  private static final String MARK = "Threat model:";
  private static final Set<String> NOT_SOURCES = Set.of(".git", "target", "node_modules");
  private static final Pattern TEST_SOURCE = Pattern.compile(".*/src/test/.*\\.(java|mjs)");
  private static final Pattern PARAGRAPH = Pattern.compile("(?s)(?:\\* |<p>)" + MARK + "(.*?)\\*/");
  private static final Pattern QUOTE = Pattern.compile("\"([^\"]+)\"");

  @Test
  void theTestsQuoteExactlyTheClausesOfTheTable() throws IOException {
    List<String> clauses = clauses();
    Map<String, Path> quoted = new TreeMap<>();
    addQuotes(ROOT, quoted);

    List<String> faults = new ArrayList<>();
    for (String clause : clauses) {
      if (!quoted.containsKey(clause)) {
        faults.add(
            "No test quotes a clause of %s. Find or write the test that proves it, and end its Javadoc with: %s PARTY cannot \"%s\"."
                .formatted(PAGE, MARK, clause));
      }
    }
    quoted.forEach((quote, source) -> {
      if (!clauses.contains(quote)) {
        faults.add(
            "%s quotes \"%s\", which is no clause of %s. Copy one clause exactly, without its links, or add it to the table."
                .formatted(ROOT.relativize(source), quote, PAGE));
      }
    });

    assertThat(clauses)
        .as("clauses; reword one that two parties share, so that a quote names one row")
        .isNotEmpty()
        .doesNotHaveDuplicates();
    assertThat(String.join("\n", faults))
        .as("clauses without a test, and quotes without a clause")
        .isEmpty();
  }

  /** Returns the parts between semicolons of the table's last column, as plain text. */
  private static List<String> clauses() throws IOException {
    return Files.readAllLines(ROOT.resolve(PAGE)).stream()
        .dropWhile(line -> !line.equals("| party | can | cannot |"))
        .takeWhile(line -> line.startsWith("|"))
        .skip(2)
        .map(row -> row.split("\\|", -1)[3].replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1"))
        .flatMap(cell -> Arrays.stream(cell.split(";", -1)))
        .map(String::strip)
        .toList();
  }

  private static void addQuotes(Path directory, Map<String, Path> quoted) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        if (Files.isDirectory(entry) && !NOT_SOURCES.contains(entry.getFileName().toString())) {
          addQuotes(entry, quoted);
        } else if (TEST_SOURCE
            .matcher(ROOT.relativize(entry).toString().replace(File.separatorChar, '/'))
            .matches()) {
          PARAGRAPH
              .matcher(Files.readString(entry))
              .results()
              .map(paragraph -> paragraph.group(1).replaceAll("\\s*\\n\\s*\\*\\s*", " "))
              .flatMap(text -> QUOTE.matcher(text).results())
              .forEach(quote -> quoted.put(quote.group(1), entry));
        }
      }
    }
  }
}
