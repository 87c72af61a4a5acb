// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FigureTablesTest {
  private static final Machine MACHINE = new Machine("a cpu", 2, 1024, "17", "Linux");

  private static final String HOP_PAGE =
      """
      <!-- figures of failed gates -->
      <!-- end of failed gates -->
      <!-- figures of all rivals -->
      <!-- end of all rivals -->
      <!-- figures of hop -->
      | `slower` | Time | old |
      | `faster` | Cost | |
      | `compared` | Rate | |
      | `lost` | Lost items | |
      <!-- end of hop -->
      """;

  @TempDir Path results;

  private void write(String name, String commit, Figure... figures) throws IOException {
    new Result(name, List.of("how"), false, 0, List.of(figures), List.of())
        .write(results, new Commit(commit, false), MACHINE);
  }

  private String update(String page) throws IOException {
    return FigureTables.update(page, "", ResultFile.readAll(results));
  }

  @Test
  void showsAReadingAtEachSizeOfTheFleet() throws IOException {
    Files.writeString(
        results.resolve("reach.json"),
        "{\"rows\": [{\"row\": \"growth\", \"join_s_at_32\": 26.5, \"join_s_at_64\": 29}]}");
    String page =
        HOP_PAGE
            + """
            <!-- figures of reach -->
            <!-- end of reach -->
            <!-- figures of reach growth -->
            | `join_s` | Time to join | old |
            <!-- end of reach growth -->
            """;

    assertThat(update(update(page)))
        .contains("| `join_s` | Time to join | 26.500 | 29 | not run | not run |\n");
  }

  @Test
  void fillsInTheNamedFiguresAndListsAllFailedGates() throws IOException {
    write(
        "hop",
        "0123456789abcdef",
        Figure.required("heal_s", 1.4, 2.5),
        Figure.requiredAtLeast("ratio", 0.5, 0.4),
        Figure.reported("x", 12),
        Figure.reported("unnamed", 13),
        Figure.none("lost", 0),
        Figure.none("late", 0));
    write(
        "hop-x",
        "unknown",
        Figure.required("late_ms", 53.94, 53.12),
        Figure.none("lost", 2),
        Figure.requiredTrue("same", true));
    String page =
        """
        <!-- figures of failed gates -->
        <!-- end of failed gates -->
        <!-- figures of all rivals -->
        <!-- end of all rivals -->
        <!-- figures of hop-x -->
        | `lost` | Lost items | |
        <!-- end of hop-x -->
        <!-- figures of hop -->
        | `x` | Size of `y` | old |
        | `heal_s` | Time to heal | |
        | `new` | Not yet measured | |
        <!-- end of hop -->
        after
        """;

    assertThat(update(page))
        .isEqualTo(update(update(page)))
        .isEqualTo(
            """
            <!-- figures of failed gates -->
            | benchmark | gate | measured | limit |
            |---|---|---|---|
            | [`hop-x`](#hop-x) | `late_ms` | 53.9 | at most 53.1 |
            | [`hop-x`](#hop-x) | `lost` | 2 | at most 0 |
            <!-- end of failed gates -->
            <!-- figures of all rivals -->
            No published figure is behind a rival.
            <!-- end of all rivals -->
            <!-- figures of hop-x -->
            | figure | meaning | measured |
            |---|---|---|
            | `lost` | Lost items | 2, **fails its gate** |

            [Result](../../integration-tests/results/hop-x.json) on a cpu, 2 cores, 1024 MiB, Java 17.
            <!-- end of hop-x -->
            <!-- figures of hop -->
            | figure | meaning | measured |
            |---|---|---|
            | `x` | Size of `y` | 12.0 |
            | `heal_s` | Time to heal | 1.400 |
            | `new` | Not yet measured | no current run |

            [Result](../../integration-tests/results/hop.json) on a cpu, 2 cores, 1024 MiB, Java 17.
            <!-- end of hop -->
            after
            """);
  }

  @Test
  void aValueThatRoundsToItsThresholdMeetsIt() throws IOException {
    write("start", "0123456789abcdef", Figure.required("ready_s", 2.49996, 2.49995));
    String page =
        """
        <!-- figures of failed gates -->
        <!-- end of failed gates -->
        <!-- figures of all rivals -->
        <!-- end of all rivals -->
        <!-- figures of start -->
        | `ready_s` | Start | |
        <!-- end of start -->
        """;

    assertThat(update(page)).contains("| `ready_s` | Start | 2.500 |", "No published gate fails");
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
  void listsEachLossToARivalAndFailsNoGateForIt() throws IOException {
    write(
        "hop",
        "abc",
        Figure.reported("slower", 1.2).against("A", Figure.Better.LOWER),
        Figure.reported("fewer", 0.9).against("B", Figure.Better.HIGHER),
        Figure.reported("faster", 0.5).against("D", Figure.Better.LOWER),
        Figure.reported("level", 1).against("E", Figure.Better.HIGHER));

    assertThat(update(HOP_PAGE))
        .contains(
            """
            | [`hop`](#hop) | `slower` | 1.200 | A |
            | [`hop`](#hop) | `fewer` | 0.900 | B |
            <!-- end of all rivals -->
            """,
            "No published gate fails",
            "| `slower` | Time | 1.200, behind |",
            "| `faster` | Cost | 0.500 |");
  }

  @Test
  void theManualListsTheShortfallsOfTheFurtherPageToo() throws IOException {
    write("soak", "abc", Figure.none("lost", 2));
    String further = "<!-- figures of soak -->\n| `lost` | Lost items | |\n<!-- end of soak -->\n";

    assertThat(FigureTables.update(HOP_PAGE, further, ResultFile.readAll(results)))
        .contains("| [`soak`](../../integration-tests/results/README.md#soak) | `lost` | 2 |");
    assertThat(FigureTables.updateFurther(further, ResultFile.readAll(results)))
        .contains("| `lost` | Lost items | 2, **fails its gate** |");
  }

  @Test
  void showsThatAFigureWasSkipped() throws IOException {
    write(
        "hop",
        "abc",
        new Figure("required", Double.NaN, 1.0, null, Figure.Form.SKIPPED),
        Figure.skipped("reported"),
        Figure.skipped("compared").against("A", Figure.Better.HIGHER));

    assertThat(update(HOP_PAGE))
        .contains("| [`hop`](#hop) | `required` | skipped |", "| `compared` | Rate | skipped |");
  }

  @Test
  void withdrawsTheValuesOfADeletedResultAndRestoresThemWithANewOne() throws IOException {
    String withdrawn = update(HOP_PAGE);
    assertThat(withdrawn)
        .contains(
            "| `lost` | Lost items | no current run |\n\nNo current run is published.\n",
            "No current run is published of [`hop`](#hop).");

    write("hop", "abc", Figure.none("lost", 0));

    assertThat(update(withdrawn))
        .contains("| `lost` | Lost items | 0 |")
        .doesNotContain("No current run");
  }
}
