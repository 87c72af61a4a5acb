// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryOptionsTest {
  private static final ZonedDateTime MORNING =
      ZonedDateTime.parse("2026-03-02T08:00+01:00[Europe/Rome]");

  private static String utc(String text) {
    return Instant.ofEpochMilli(HistoryOptions.parse("--since", text, MORNING)).toString();
  }

  @Test
  void readsTimesAgoTimesOfDayAndDates() {
    assertThat(utc("12h")).isEqualTo("2026-03-01T19:00:00Z");
    assertThat(utc("3:00")).isEqualTo("2026-03-02T02:00:00Z");
    assertThat(utc("23:00")).isEqualTo("2026-03-01T22:00:00Z");
    assertThat(utc("2026-03-01")).isEqualTo("2026-02-28T23:00:00Z");
    assertThat(utc("2026-03-01 03:00")).isEqualTo("2026-03-01T02:00:00Z");
    assertThat(utc("2026-03-01T03:00Z")).isEqualTo("2026-03-01T03:00:00Z");
  }

  @Test
  void namesTheOptionTheValueAndTheForms() {
    for (String bad : List.of("yesterday", "25:00", "", "-1h", "2026-13-01")) {
      assertThatThrownBy(() -> utc(bad)).hasMessageContainingAll("--since", "'" + bad + "'", "12h");
    }
  }
}
