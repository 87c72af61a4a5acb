// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Overloads the plant, and then the region too. */
final class BurstRow implements TiersRow {

  private static final Duration BURST = Duration.ofSeconds(20);
  private static final Duration CALM = Duration.ofSeconds(20);
  private static final Duration FLOOD = Duration.ofSeconds(8);
  private static final int IN_A_ROW = 50;

  @Override
  public String name() {
    return "burst";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    For %d s, live requests arrive at three times the plant's capacity, which the region has room for.
    early_cloud: those that a cloud answers. Then the load falls to half of the capacity. return_s: the
    time until the first of %d requests in a row that the plant answers. Last, for %d s, the load is
    seven times the capacity, 1.4 times that of plant and region. flood_cloud: answers of the clouds.
    """
        .formatted(BURST.toSeconds(), IN_A_ROW, FLOOD.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(Tiers tiers, Scale scale) throws IOException, InterruptedException {
    try (LiveLoad load = new LiveLoad(tiers, scale.seed())) {
      LiveLoad.Phase burst = load.send(3, BURST);
      LiveLoad.Phase calm = load.send(0.5, CALM);
      LiveLoad.Phase flood = load.send(7, FLOOD);
      return new Readings()
          .with("requests", burst.sent().size())
          .with("failed", (double) (burst.failed() + calm.failed() + flood.failed()))
          .with("at_plant", (double) burst.at(Tiers.PLANT))
          .with("at_region", (double) burst.at(Tiers.METRO))
          .with("early_cloud", (double) burst.inClouds())
          .with("p99_ms", burst.p99Millis())
          .with("return_s", returnSeconds(calm.replies().toList()))
          .with("flood_requests", flood.sent().size())
          .with("flood_cloud", (double) flood.inClouds());
    }
  }

  private static double returnSeconds(List<LiveLoad.Reply> replies) {
    for (int from = 0; from + IN_A_ROW <= replies.size(); from++) {
      if (replies.subList(from, from + IN_A_ROW).stream()
          .allMatch(reply -> reply.site().equals(Tiers.PLANT))) {
        return replies.get(from).sentNanos() / 1e9;
      }
    }
    return Double.NaN;
  }
}
