// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Follows the relative links of the repository's Markdown files. */
final class DocLinksTest {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Set<String> NOT_SOURCES = Set.of(".git", "target", "node_modules");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.*)$");
  private static final Pattern RELATIVE_LINK =
      Pattern.compile("]\\((?![a-z]+:)([^)#\\s]*)(?:#([^)\\s]+))?\\)");

  @Test
  void everyRelativeLinkAndAnchorResolves() throws IOException {
    List<Path> pages = pagesBelow(ROOT);
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      Matcher link = RELATIVE_LINK.matcher(prose(page).replaceAll("`[^`\n]*`", ""));
      while (link.find()) {
        Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
        boolean hasAnchor = link.group(2) != null && target.toString().endsWith(".md");
        if (!Files.exists(target) || (hasAnchor && !anchors(target).contains(link.group(2)))) {
          broken.add(ROOT.relativize(page) + ": " + link.group().substring(1));
        }
      }
    }

    assertThat(pages).contains(ROOT.resolve("README.md"));
    assertThat(String.join("\n", broken)).as("broken links").isEmpty();
  }

  private static List<Path> pagesBelow(Path directory) throws IOException {
    List<Path> pages = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        if (Files.isDirectory(entry) && !NOT_SOURCES.contains(entry.getFileName().toString())) {
          pages.addAll(pagesBelow(entry));
        } else if (entry.toString().endsWith(".md")) {
          pages.add(entry);
        }
      }
    }
    return pages;
  }

  /** Names each heading as GitHub does, which numbers the repeats of a name from 1. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>();
    Matcher heading = HEADING.matcher(prose(page));
    while (heading.find()) {
      String words = heading.group(1).replaceAll("]\\([^)]*\\)", "").toLowerCase(Locale.ROOT);
      String name = words.replaceAll("[^\\p{L}\\p{N}_ -]", "").replace(' ', '-');
      String anchor = name;
      for (int repeat = 1; !anchors.add(anchor); repeat++) {
        anchor = name + "-" + repeat;
      }
    }
    return anchors;
  }

  private static String prose(Path page) throws IOException {
    return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
  }
}
