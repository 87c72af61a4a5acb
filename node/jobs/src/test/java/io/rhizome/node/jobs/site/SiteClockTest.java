// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SiteClockTest {
  private static final Instant NOW = Instant.parse("2026-06-01T12:00:00Z");
  private static final Instant AHEAD = NOW.plus(Duration.ofDays(7));
  private static final Instant UNSET = Instant.EPOCH.plusSeconds(60);

  private static SiteClock clock(Instant own, Instant... others) {
    List<Long> site = Stream.of(others).map(Instant::toEpochMilli).toList();
    return new SiteClock(own::toEpochMilli, () -> 0, () -> site);
  }

  private static Instant time(SiteClock clock) {
    return Instant.ofEpochMilli(clock.millis());
  }

  @Test
  void followsTheMajorityOfClocks() {
    assertThat(time(clock(AHEAD, NOW, NOW))).isEqualTo(NOW);
    assertThat(time(clock(NOW, AHEAD, NOW))).isEqualTo(NOW);
    assertThat(time(clock(NOW, AHEAD))).as("of two the earlier").isEqualTo(NOW);
    assertThat(time(clock(AHEAD))).isEqualTo(AHEAD);
  }

  @Test
  void aClockThatWasNeverSetDoesNotCount() {
    assertThat(time(clock(UNSET, NOW))).isEqualTo(NOW);
    assertThat(time(clock(NOW, UNSET, UNSET))).isEqualTo(NOW);
    assertThat(time(clock(UNSET))).as("there is no other").isEqualTo(UNSET);
  }

  @Test
  void aWrongClockIsNamedWithItsRemedy() {
    assertThat(clock(NOW, NOW, AHEAD).warning()).isEmpty();
    assertThat(clock(NOW, NOW.plusSeconds(500)).warning()).isEmpty();
    assertThat(clock(UNSET).warning())
        .contains("this node's clock says 1970-01-01T00:01:00Z: set it");
    String differ =
        "this node's clock says 2026-06-08T12:00:00Z, and its site's 2026-06-01T12:00:00Z: set the"
            + " one that is wrong";
    assertThat(clock(AHEAD, NOW, NOW).warning()).contains(differ);
    assertThat(clock(AHEAD, NOW).warning()).contains(differ);
    assertThat(clock(NOW, AHEAD).warning()).as("of two nobody knows").isPresent();
  }
}
