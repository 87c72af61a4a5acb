// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.link.LinkProfile;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LinkProbeScheduleTest {
  private static LinkProfile link(boolean thin, int rttMillis) {
    return new LinkProfile(false, thin, TimeUnit.MILLISECONDS.toNanos(rttMillis));
  }

  private static List<Integer> probes(int seconds, IntFunction<LinkProfile> link, boolean doubt) {
    LinkProbeSchedule schedule = new LinkProbeSchedule();
    return IntStream.range(0, seconds)
        .filter(at -> schedule.takeTurn(TimeUnit.SECONDS.toNanos(at), link.apply(at), doubt))
        .boxed()
        .toList();
  }

  @Test
  void probesAThinLinkTwiceAnHour() {
    assertThat(probes(3_600, at -> link(true, 800), false)).containsExactly(0, 1_800);
  }

  @Test
  void probesAWideLinkAgainOnceItsRoundTripChanges() {
    assertThat(probes(200, at -> link(false, at < 50 ? 40 : 800), false))
        .containsExactly(0, 50, 170);
  }

  @Test
  void repeatsAProbeOnlyAFewTimesWhileInDoubt() {
    assertThat(probes(100, at -> link(false, 40), true)).containsExactly(0, 2, 4, 6, 8);
  }
}
