// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.it.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FigureTablesTest {
  private static final Machine MACHINE = new Machine("a cpu", 2, 1024, "17", "Linux");

  @TempDir Path results;

  private void write(String name, String commit, Figure... figures) throws IOException {
    new Result(name, List.of("how"), false, 0, List.of(figures), List.of())
        .write(results, new Commit(commit, false), MACHINE);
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

    assertThat(FigureTables.update(page, results))
        .isEqualTo(
            """
            <!-- figures of all misses -->
            | benchmark | figure | measured | required |
            |---|---|---|---|
            | [`hop-x`](#hop-x) | `late_ms` | 53.9 | at most 53.1 |
            | [`hop-x`](#hop-x) | `lost` | 2 | at most 0 |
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

    assertThat(FigureTables.update(page, results))
        .contains("| `ready_s` | 2.500 | at most 2.500 |", "No published result misses");
  }

  @Test
  void refusesAPageWithoutAPlaceForABenchmark() throws IOException {
    write("start", "0123456789abcdef", Figure.reported("x", 12));

    assertThatThrownBy(() -> FigureTables.update("# Benchmarks\n", results))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("no place for the figures of start")
        .hasMessageContaining("<!-- figures of start -->");
  }

  @Test
  void theDocumentationHasAPlaceForEachBenchmarkWithResults() throws IOException {
    Checkout checkout = Checkout.find();
    String page = Files.readString(checkout.root().resolve("docs/design/benchmarks.md"));

    assertThat(FigureTables.update(page, checkout.results())).contains("| `p50_added_ratio` | ");
  }
}
