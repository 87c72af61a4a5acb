// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CertificateRequestsTest {
  private final List<List<String>> asked = new ArrayList<>();
  private boolean authorityUp;
  private long seconds;
  private final CertificateRequests<List<String>> requests =
      new CertificateRequests<>(hosts -> asked.add(hosts) && authorityUp);

  @Test
  void asksOnceForEachAddress() {
    authorityUp = true;

    run(600, "10.0.0.2");
    run(600, "10.0.0.9");

    assertThat(asked).containsExactly(List.of("10.0.0.2"), List.of("10.0.0.9"));
  }

  @Test
  void asksSeldomWhileTheAuthorityIsAwayAndWithinFiveMinutesOfItsReturn() {
    run(3_600, "10.0.0.2");
    assertThat(asked).hasSizeBetween(12, 20);

    asked.clear();
    authorityUp = true;
    run(300, "10.0.0.2");

    assertThat(asked).hasSize(1);
  }

  @Test
  void failuresCountAfterMinutesAndUntilAnAnswerComes() {
    run(60, "10.0.0.2");
    assertThat(requests.keepFailing()).isFalse();

    run(120, "10.0.0.2");
    assertThat(requests.keepFailing()).isTrue();

    authorityUp = true;
    run(300, "10.0.0.2");
    assertThat(requests.keepFailing()).isFalse();
  }

  @Test
  void asksAgainForTheSameAddressIfANewNeedArises() {
    authorityUp = true;

    run(600, "10.0.0.2");
    requests.reset();
    run(600, "10.0.0.2");

    assertThat(asked).hasSize(2);
  }

  private void run(int forSeconds, String host) {
    for (long end = seconds + forSeconds; seconds < end; seconds += 2) {
      requests.tick(TimeUnit.SECONDS.toNanos(seconds), List.of(host));
    }
  }
}
