// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps each package and module of the main sources small enough to survey. */
class SourceSizeTest {
  private static final Path ROOT = Path.of("../..");
  private static final Pattern MODULE = Pattern.compile("<module>(.*?)</module>");
  private static final int MAX_PACKAGE_FILES = 40;
  private static final int MAX_MODULE_LINES = 40_000;

  /** Plug-ins import the classes of this package, so they cannot move. It must not grow. */
  private static final Map<Path, Integer> LARGER_PACKAGES =
      Map.of(ROOT.resolve("scheduler/src/main/java/io/rhizome/scheduler"), 44);

  @Test
  void noPackageHasMoreThanFortyFiles() throws IOException {
    Map<Path, Integer> files = new TreeMap<>();
    for (Path module : modulesIn(ROOT)) {
      sourcesOf(module).forEach(file -> files.merge(file.getParent(), 1, Integer::sum));
    }

    assertThat(files.keySet()).containsAll(LARGER_PACKAGES.keySet());
    files.forEach((folder, count) ->
        assertThat(count)
            .as("files in %s; move one subject to a package of its own", folder)
            .isLessThanOrEqualTo(LARGER_PACKAGES.getOrDefault(folder, MAX_PACKAGE_FILES)));
  }

  @Test
  void noModuleHasMoreThanFortyThousandLines() throws IOException {
    for (Path module : modulesIn(ROOT)) {
      int lines = 0;
      for (Path file : sourcesOf(module)) {
        lines += Files.readAllLines(file).size();
      }
      assertThat(lines)
          .as(
              "lines in %s; move a package to the module of its subject, or delete what is said twice",
              module)
          .isLessThanOrEqualTo(MAX_MODULE_LINES);
    }
  }

  private static List<Path> modulesIn(Path parent) throws IOException {
    List<Path> modules = new ArrayList<>(List.of(parent));
    Matcher child = MODULE.matcher(Files.readString(parent.resolve("pom.xml")));
    while (child.find()) {
      modules.addAll(modulesIn(parent.resolve(child.group(1))));
    }
    return modules.stream().distinct().toList();
  }

  private static List<Path> sourcesOf(Path module) throws IOException {
    Path sources = module.resolve("src/main/java");
    if (!Files.isDirectory(sources)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(sources)) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    }
  }
}
