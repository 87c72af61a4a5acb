// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RowBenchmarkTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fullAndQuickRunsHaveAllRows(boolean quick) throws Exception {
    assertThat(new TwoRows(new Scale(quick, 1)).run(Checkout.find()).closingLine())
        .isEqualTo("two ran=2");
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
    }

    @Override
    public List<Figure> closingFigures(Findings findings) {
      return List.of(findings.reported("ran", "short.ran").counted());
    }

    @Override
    public List<Figure> furtherFigures(Findings findings) {
      return List.of();
    }
  }
}
