// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class PlotTest {
  private static final Series SERIES = new Series("one", 0, 0);
  private static final Pattern Y_TICK =
      Pattern.compile("translate\\(([\\d.]+) [\\d.]+\\)\" text-anchor=\"end\">([^<]+)<");

  private static Plot plot(Plot.Marks marks) {
    return new Plot("plot", marks, Axis.linear(0, 3), "x", "y", Double.POSITIVE_INFINITY);
  }

  private static List<MatchResult> yTicks(Plot plot) {
    return Y_TICK.matcher(plot.file()).results().toList();
  }

  @ParameterizedTest
  @EnumSource
  void theIntervalOfAPercentageEndsAt0And100(Plot.Marks marks) {
    Plot wide = plot(marks);
    wide.limitToPercent();
    wide.add(SERIES, 1, 50, 550);
    Plot exact = plot(marks);
    exact.add(SERIES, 1, 50, 50);

    assertThat(yTicks(wide)).extracting(tick -> tick.group(2)).startsWith("0").endsWith("100");
    assertThat(wide.file()).isEqualTo(exact.file());
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.00005, 500, 500_000, 5e9})
  void longTicksStayClearOfTheTitle(double value) {
    Plot plot = plot(Plot.Marks.POINTS);
    plot.add(SERIES, 1, value, 0);

    // The title ends at 17, and a digit of Helvetica is 6.7 wide.
    assertThat(yTicks(plot))
        .isNotEmpty()
        .allSatisfy(tick ->
            assertThat(Double.parseDouble(tick.group(1)) - 6.7 * tick.group(2).length())
                .isGreaterThan(25));
  }

  @Test
  void theLegendOfABandHasAMarkerOnlyIfItsCurveHasOne() {
    Plot plot = plot(Plot.Marks.BAND);
    plot.add(SERIES, 0, 1, 0);
    plot.add(SERIES, 1, 1, 0);
    assertThat(plot.file()).doesNotContain(SERIES.marker());

    plot.add(SERIES, 2, Double.NaN, 0);
    plot.add(SERIES, 3, 1, 0);

    assertThat(plot.file().lines().filter(line -> line.contains(SERIES.marker())))
        .as("the lone point and the legend")
        .hasSize(2);
  }
}
