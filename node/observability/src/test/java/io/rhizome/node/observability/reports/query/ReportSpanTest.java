// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.v1.ReportQuery;
import org.junit.jupiter.api.Test;

final class ReportSpanTest {
  private static final ReportQuery FROM_1969 =
      ReportQuery.newBuilder().setFromMillis(-2 * Minutes.MILLIS).build();

  @Test
  void acceptsItsOwnDefaultSpanUnderAClockThatWasNeverSet() {
    long now = 230_000;

    assertThat(ReportSpan.of(FROM_1969, 1, now))
        .isEqualTo(ReportSpan.of(ReportQuery.getDefaultInstance(), 1, now));
  }

  @Test
  void rejectsATimeBefore1970UnderATrueClock() {
    assertThatThrownBy(() -> ReportSpan.of(FROM_1969, 1, 1_800_000_000_000L))
        .hasMessageContaining("before 1970");
  }
}
