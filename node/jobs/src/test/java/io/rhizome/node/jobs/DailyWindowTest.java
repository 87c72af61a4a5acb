// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DailyWindowTest {
  private static Instant at(String time) {
    return Instant.parse("2026-07-01T" + time + ":00Z");
  }

  @ParameterizedTest
  @CsvSource({
    "09:00-17:00, 09:00, true",
    "09:00-17:00, 16:59, true",
    "09:00-17:00, 17:00, false",
    "09:00-17:00, 08:59, false",
    "22:00-06:00, 22:00, true",
    "22:00-06:00, 03:00, true",
    "22:00-06:00, 06:00, false",
    "22:00-06:00, 12:00, false",
    "22:00-24:00, 23:59, true",
    "22:00-24:00, 00:00, false",
    "22:00-06:00 Europe/Rome, 21:00, true",
    "22:00-06:00 Europe/Rome, 19:59, false",
    "22:00-06:00 +02:00, 20:00, true"
  })
  void isOpenFromItsBeginningUntilItsEnd(String window, String time, boolean open) {
    assertThat(DailyWindow.parse(window).contains(at(time))).isEqualTo(open);
  }

  @ParameterizedTest
  @CsvSource({
    // Clocks in Berlin skip 02:00 to 03:00.
    "2026-03-29, 02:00-03:00, 60",
    "2026-03-29, 02:15-02:45, 30",
    "2026-03-29, 02:30-03:30, 30",
    "2026-03-29, 22:00-06:00, 420",
    "2026-03-28, 22:00-06:00, 480",
    "2026-03-30, 02:00-03:00, 60",
    // Clocks repeat 02:00 to 03:00.
    "2026-10-25, 02:00-03:00, 120",
    "2026-10-25, 02:30-03:30, 90"
  })
  void isOpenOnDaysWhoseClocksSkipOrRepeatAnHourToo(LocalDate day, String window, int minutes) {
    ZoneId berlin = ZoneId.of("Europe/Berlin");
    DailyWindow parsed = DailyWindow.parse(window + " Europe/Berlin");
    Instant end = day.plusDays(1).atStartOfDay(berlin).toInstant();
    int open = 0;
    for (Instant at = day.atStartOfDay(berlin).toInstant();
        at.isBefore(end);
        at = at.plusSeconds(60)) {
      open += parsed.contains(at) ? 1 : 0;
    }
    assertThat(open).isEqualTo(minutes);
  }

  @Test
  void roundTripsThroughItsText() {
    DailyWindow window = DailyWindow.parse("22:00-06:00 Europe/Rome");
    assertThat(window).hasToString("22:00-06:00 Europe/Rome");
    assertThat(DailyWindow.parse(window.toString())).isEqualTo(window);
    assertThat(DailyWindow.parse(DailyWindow.parse("22:00-06:00").toString()))
        .isEqualTo(DailyWindow.parse("22:00-06:00"));
  }

  @ParameterizedTest
  @CsvSource({
    "at night",
    "22-06",
    "25:00-06:00",
    "24:00-06:00",
    "00:00-24:00",
    "06:00-06:00",
    "22:00-06:00 Atlantis"
  })
  void rejectsAMalformedWindowAndNamesTheField(String text) {
    assertThatThrownBy(() -> DailyWindow.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("window: ");
  }
}
