// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FigureTablesTest {
  private static final Machine MACHINE = new Machine("a cpu", 2, 1024, "17", "Linux");

  private static final String HOP_PAGE =
      """
      <!-- figures of all misses -->
      <!-- end of all misses -->
      <!-- figures of hop -->
      | old |
      <!-- end of hop -->
      """;

  @TempDir Path results;

  private void write(String name, String commit, Figure... figures) throws IOException {
    new Result(name, List.of("how"), false, 0, List.of(figures), List.of())
        .write(results, new Commit(commit, false), MACHINE);
  }

  private String update(String page, UnpublishedMiss... unpublished) throws IOException {
    return FigureTables.update(page, ResultFile.readAll(results), List.of(unpublished));
  }

  @Test
  void regeneratesEachTableFromItsResult() throws IOException {
    write(
        "hop",
        "0123456789abcdef",
        Figure.required("heal_s", 1.4, 2.5),
        Figure.requiredAtLeast("ratio", 0.5, 0.4),
        Figure.reported("x", 12),
        Figure.reported("unnamed", 13),
        Figure.none("lost", 0),
        Figure.none("late", 0),
        new Figure("both", 1, 1.1, 0.9, Figure.Form.MEASURE));
    write(
        "hop-x",
        "unknown",
        Figure.required("late_ms", 53.94, 53.12),
        Figure.none("lost", 2),
        Figure.requiredTrue("same", true));
    String page =
        """
        <!-- figures of all misses -->
        <!-- end of all misses -->
        Another section names `unnamed`.
        <!-- figures of hop-x -->
        <!-- end of hop-x -->
        ## hop
        This one names `x`.
        <!-- figures of hop -->
        | old |
        <!-- end of hop -->
        after
        """;

    assertThat(update(page))
        .isEqualTo(
            """
            <!-- figures of all misses -->
            | benchmark | figure | measured | required | verdict |
            |---|---|---|---|---|
            | [`hop-x`](#hop-x) | `late_ms` | 53.9 | at most 53.1 | missed |
            | [`hop-x`](#hop-x) | `lost` | 2 | at most 0 | missed |
            <!-- end of all misses -->
            Another section names `unnamed`.
            <!-- figures of hop-x -->
            a cpu, 2 cores, 1024 MiB, Java 17, commit unknown:

            | figure | measured | required |
            |---|---|---|
            | `late_ms` | 53.9 | at most 53.1, **missed** |
            | `lost` | 2 | at most 0, **missed** |
            | `same` | true | true |
            <!-- end of hop-x -->
            ## hop
            This one names `x`.
            <!-- figures of hop -->
            a cpu, 2 cores, 1024 MiB, Java 17, commit 0123456789:

            | figure | measured | required |
            |---|---|---|
            | `heal_s` | 1.400 | at most 2.500 |
            | `ratio` | 0.500 | at least 0.400 |
            | `x` | 12.0 | reported |
            | `both` | 1.000 | 0.900 to 1.100 |
            | `lost`, `late` | 0 | 0 |
            <!-- end of hop -->
            after
            """);
  }

  @Test
  void aValueThatRoundsToItsThresholdMeetsIt() throws IOException {
    write("start", "0123456789abcdef", Figure.required("ready_s", 2.49996, 2.49995));
    String page =
        """
        <!-- figures of all misses -->
        <!-- end of all misses -->
        <!-- figures of start -->
        <!-- end of start -->
        """;

    assertThat(update(page))
        .contains("| `ready_s` | 2.500 | at most 2.500 |", "No published figure misses");
  }

  @Test
  void refusesAPageWithoutAPlaceForABenchmark() throws IOException {
    write("start", "0123456789abcdef", Figure.reported("x", 12));

    assertThatThrownBy(() -> update("# Benchmarks\n"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("no place for the figures of start")
        .hasMessageContaining("<!-- figures of start -->");
  }

  @Test
  void listsEachLossToARivalWhateverItsThreshold() throws IOException {
    write(
        "hop",
        "abc",
        Figure.reported("slower", 1.2).against("A", Figure.Better.LOWER),
        Figure.requiredAtLeast("fewer", 0.9, 0.8).against("B", Figure.Better.HIGHER),
        Figure.required("both", 2, 1.5).against("C", Figure.Better.LOWER),
        Figure.reported("faster", 0.5).against("D", Figure.Better.LOWER),
        Figure.reported("level", 1).against("E", Figure.Better.HIGHER));

    assertThat(update(HOP_PAGE))
        .contains(
            """
            | [`hop`](#hop) | `slower` | 1.200 | reported | behind A |
            | [`hop`](#hop) | `fewer` | 0.900 | at least 0.800 | behind B |
            | [`hop`](#hop) | `both` | 2.000 | at most 1.500 | missed, behind C |
            <!-- end of all misses -->
            """);
  }

  @Test
  void listsSkippedFiguresThatHaveAThresholdOrARival() throws IOException {
    write(
        "hop",
        "abc",
        new Figure("required", Double.NaN, 1.0, null, Figure.Form.SKIPPED),
        Figure.skipped("reported"),
        Figure.skipped("compared").against("A", Figure.Better.HIGHER));

    assertThat(update(HOP_PAGE)).contains("| [`hop`](#hop) | `required`, `compared` |\n");
  }

  @Test
  void withdrawsTheTableOfADeletedResultAndRestoresItWithANewOne() throws IOException {
    String withdrawn = update(HOP_PAGE, UnpublishedMiss.parse("hop lost a quick run lost one"));
    assertThat(withdrawn)
        .contains(
            "<!-- figures of hop -->\nNo current run is published.\n",
            "| [`hop`](#hop) | `lost` | a quick run lost one |",
            "No current run is published of [`hop`](#hop).");

    write("hop", "abc", Figure.none("lost", 0));

    assertThat(update(withdrawn)).contains("| `lost` | 0 | 0 |").doesNotContain("No current run");
  }
}
