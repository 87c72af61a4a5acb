// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.it.Checkout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RowBenchmarkTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fullAndQuickRunsHaveAllRows(boolean quick) throws Exception {
    assertThat(new TwoRows(new Scale(quick, 1)).run(Checkout.find()).closingLine())
        .isEqualTo("two ran=2");
  }

  @Test
  void publishingOneRowKeepsTheOtherAndNamesItsCommit(@TempDir Path root) throws Exception {
    Checkout checkout = new Checkout(root);
    Path file = Files.createDirectories(checkout.results()).resolve("two.json");
    Files.writeString(file, "{\"commit\": \"abc\", \"rows\": [{\"row\": \"long\", \"lost\": 3}]}");

    for (int run = 0; run < 2; run++) {
      assertThat(Bench.publishRows(new TwoRows(new Scale(false, 1)), List.of("short"), checkout))
          .isOne();
      assertThat(file)
          .content()
          .contains(
              "\"ran\" : 1", "\"lost\" : 3", "The row long is kept from a run at commit abc.");
    }
  }

  @Test
  void aRowThatWasNotChosenAndNeverRanGivesNoVerdict() throws Exception {
    Result result =
        new TwoRows(new Scale(false, 1))
            .run(Checkout.find(), List.of("short"), MissingNode.getInstance());

    assertThat(result.meetsThresholds()).isTrue();
    assertThat(result.closingLine()).isEqualTo("two ran=1 (skipped long: not chosen)");
  }

  private static final class TwoRows extends RowBenchmark {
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
      if (rows.contains("long")) {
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
