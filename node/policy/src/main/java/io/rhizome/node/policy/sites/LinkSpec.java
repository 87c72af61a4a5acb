// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.routing.TimeWindow;
import io.rhizome.scheduler.LinkState;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The price, cap and expected outages of a link.
 *
 * @param pricePerGb the price, or {@link #NO_PRICE} until {@link #orPrice} has replaced that
 * @param capBytes the monthly cap for both directions together, or {@link #NO_CAP}
 */
record LinkSpec(double pricePerGb, long capBytes, List<TimeWindow> outages) {
  static final long NO_CAP = Long.MAX_VALUE;
  static final LinkSpec FREE = new LinkSpec(0, NO_CAP, List.of());

  private static final double NO_PRICE = -1;
  private static final double BYTES_PER_GB = 1e9;

  /** Parses one link or the uplink of a {@code Site} resource. */
  static LinkSpec of(JsonNode link) {
    List<TimeWindow> outages = new ArrayList<>();
    link.path("expectedOutages").forEach(outage -> outages.add(TimeWindow.of(outage)));
    JsonNode cap = link.path("monthlyCapGb");
    return new LinkSpec(
        link.path("pricePerGb").asDouble(NO_PRICE),
        cap.isNumber() ? Math.round(cap.asDouble() * BYTES_PER_GB) : NO_CAP,
        outages);
  }

  /** Combines two descriptions of one link. The stricter value holds. */
  LinkSpec and(LinkSpec other) {
    return new LinkSpec(
        Math.max(pricePerGb, other.pricePerGb),
        Math.min(capBytes, other.capBytes),
        Stream.concat(outages.stream(), other.outages.stream()).toList());
  }

  /** Gives the link a price if its description has none. */
  LinkSpec orPrice(double price) {
    return pricePerGb < 0 ? new LinkSpec(price, capBytes, outages) : this;
  }

  boolean hasCap() {
    return capBytes != NO_CAP;
  }

  /** True if the link needs a monthly count. */
  boolean isMetered() {
    return pricePerGb > 0 || hasCap();
  }

  double cost(long bytes) {
    return pricePerGb * bytes / BYTES_PER_GB;
  }

  long remainingBytes(long monthBytes) {
    return hasCap() ? Math.max(0, capBytes - monthBytes) : NO_CAP;
  }

  /** True if an outage has begun, or begins within {@code lead}. */
  boolean expectsOutage(LocalTime now, Duration lead) {
    return outages.stream().anyMatch(outage -> outage.startingEarlier(lead).contains(now));
  }

  LinkState state(LocalTime now, long monthBytes) {
    if (expectsOutage(now, Duration.ZERO)) {
      return LinkState.EXPECTED_OUTAGE;
    }
    return remainingBytes(monthBytes) == 0 ? LinkState.CAP_SPENT : LinkState.OPEN;
  }
}
