// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.ReleasedDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "benchmarks run only on Linux")
final class RowBenchmarkTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fullAndQuickRunsHaveAllRows(boolean quick) throws Exception {
    assertThat(new TwoRows(new Scale(quick, 1)).run(Checkout.find()).closingLine())
        .isEqualTo("two ran=2");
  }

  /** Publishes the row {@code long} as measured at commit abc, which follows the given release. */
  private static Checkout withLongRow(Path root, String lastRelease) throws IOException {
    Checkout checkout = new Checkout(root);
    Files.writeString(
        Files.createDirectories(checkout.results()).resolve("two.json"),
        """
        {"commit": "abc", "lastRelease": "%s", "machine": {"cpu": "Z80"},
         "rows": [{"row": "long", "lost": 3}]}
        """
            .formatted(lastRelease));
    return checkout;
  }

  private static int publishShortRow(Checkout checkout) throws Exception {
    return Bench.publishRows(new TwoRows(new Scale(false, 1)), List.of("short"), checkout);
  }

  @Test
  void publishingOneRowKeepsTheOtherAndNamesItsCommitAndProcessor(@TempDir Path root)
      throws Exception {
    Checkout checkout = withLongRow(root, ReleasedDistribution.LAST);

    for (int run = 0; run < 2; run++) {
      assertThat(publishShortRow(checkout)).isOne();
      ResultFile result = ResultFile.read(checkout.results(), "two");
      assertThat(result.figures()).map(Figure::text).containsExactly("1", "3");
      assertThat(result.keptRows())
          .isEqualTo(Map.of("long", new Origin("abc", ReleasedDistribution.LAST, "Z80")));
      assertThat(FigureTables.caption("two", result)).contains("`long` on Z80");
    }
  }

  @Test
  void publishingOneRowDropsARowThatIsOlderThanTheLastRelease(@TempDir Path root) throws Exception {
    Checkout checkout = withLongRow(root, "an earlier release");

    assertThat(publishShortRow(checkout)).isZero();

    ResultFile result = ResultFile.read(checkout.results(), "two");
    assertThat(result.figures()).map(Figure::text).containsExactly("1", "skipped");
    assertThat(result.readings("long")).isEmpty();
  }

  @Test
  void publishingOneRowHidesNoAbortedRow(@TempDir Path root) throws Exception {
    Checkout checkout = withLongRow(root, ReleasedDistribution.LAST);
    Path file = checkout.results().resolve("two.json");
    Files.writeString(file, Files.readString(file).replace(", \"lost\": 3", ""));

    for (int run = 0; run < 2; run++) {
      assertThat(publishShortRow(checkout)).isOne();
    }
  }

  @Test
  void aRowThatWasNotChosenAndNeverRanGivesNoVerdict() throws Exception {
    Result result =
        new TwoRows(new Scale(false, 1)).run(Checkout.find(), List.of("short"), ResultFile.NONE);

    assertThat(result.passes()).isTrue();
    assertThat(result.closingLine()).isEqualTo("two ran=1 (skipped long: not chosen)");
  }

  @Test
  void aRunThatLacksAProgramErasesNoPublishedFigure(@TempDir Path root) throws Exception {
    Checkout checkout = new Checkout(root);
    TwoRows benchmark = new TwoRows(new Scale(false, 1));
    assertThat(Bench.run(benchmark, checkout)).isZero();

    benchmark.lacksProgram = true;
    assertThat(Bench.run(benchmark, checkout)).isZero();

    assertThat(ResultFile.read(checkout.results(), "two").measured("lost")).isPresent();
  }

  private static final class TwoRows extends RowBenchmark {
    boolean lacksProgram;

    TwoRows(Scale scale) {
      super(scale);
    }

    @Override
    public String name() {
      return "two";
    }

    @Override
    public List<String> method() {
      return List.of();
    }

    @Override
    public List<String> rows() {
      return List.of("short", "long");
    }

    @Override
    public void run(Checkout checkout, List<String> rows, Findings findings) {
      findings.add("short", Map.of("ran", (double) rows.size()));
      if (lacksProgram) {
        findings.skip("long", "a program is missing");
      } else if (rows.contains("long")) {
        findings.add("long", Map.of("lost", 0.0));
      }
    }

    @Override
    public List<Figure> closingFigures(Findings findings) {
      return List.of(findings.reported("ran", "short.ran").counted());
    }

    @Override
    public List<Figure> furtherFigures(Findings findings) {
      return List.of(findings.none("lost", "long.lost"));
    }
  }
}
