// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DelayWindowTest {
  private static final long SATELLITE_NANOS = 600_000_000L;

  @Test
  void aLongPathGetsFewRequestsInEachRoundTrip() {
    DelayWindow window = new DelayWindow(8 << 20, 0);
    long requestedBytes = 0;

    for (int round = 0; round < 8; round++) {
      List<DelayWindow.Flight> flights = new ArrayList<>();
      while (window.room() > 0) {
        flights.add(window.send(round * SATELLITE_NANOS, (int) window.rangeBytes()));
      }
      assertThat(flights).hasSizeBetween(1, 17);
      requestedBytes += window.inFlight();
      for (DelayWindow.Flight flight : flights) {
        window.onAnswer((round + 1) * SATELLITE_NANOS, flight, 0);
      }
    }

    assertThat(requestedBytes).isGreaterThan(200_000);
  }
}
