// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Counts the live requests that stay at a plant which has room for them. */
final class LocalRow implements TiersRow {

  @Override
  public String name() {
    return "local";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    For %d s, live requests arrive at half of the plant's capacity. share: those that it answers itself.
    """
        .formatted(length(scale).toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(Tiers tiers, Scale scale) throws IOException, InterruptedException {
    try (LiveLoad load = new LiveLoad(tiers, scale.seed())) {
      LiveLoad.Phase half = load.send(0.5, length(scale));
      return new Readings()
          .with("requests", half.sent().size())
          .with("failed", (double) half.failed())
          .with("share", half.localShare());
    }
  }

  private static Duration length(Scale scale) {
    return scale.seconds(60, 20);
  }
}
