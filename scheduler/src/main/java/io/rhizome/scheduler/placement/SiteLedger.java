// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import java.util.LinkedHashMap;
import java.util.Map;

/** A site during one run of the planner. The nodes of a region that name no site form one. */
final class SiteLedger {
  /** The least distance between sites: traffic should stay in its site even if links are fast. */
  private static final double MIN_DISTANCE_SECONDS = 0.002;

  /** The distance that is added for a link that is about to fail or has used up its cap. */
  private static final double UNUSABLE_SECONDS = 10;

  final SiteFacts facts;
  final Place place;

  /** The power draw of its nodes, with the reserve of present and planned copies. */
  double watts;

  /** False if the draw of a living node is unknown, and another owner may be adding to it. */
  boolean allReport = true;

  /** The price and energy weight, each as a share of the highest in the mesh, added up. */
  double expense;

  private final NodeId representative;
  private final SiteNetwork network;
  private final Map<SiteLedger, Double> distances = new LinkedHashMap<>();
  private final Map<SiteLedger, SiteFacts.Link> links = new LinkedHashMap<>();

  SiteLedger(PlacementNode first, SiteNetwork network) {
    this.network = network;
    place = first.place();
    facts = network.site(place.site());
    representative = first.id();
  }

  /** The delay that a request from this site suffers if it runs at the other. */
  double distanceSeconds(SiteLedger other) {
    if (other == this) {
      return 0;
    }
    Double distance = distances.get(other);
    if (distance == null) {
      SiteFacts.Link link = link(other);
      boolean unusable = link.outageExpected() || link.remainingBytes() <= 0;
      double measured = network.rttNanos(representative, other.representative) / 1e9;
      distance = Math.max(MIN_DISTANCE_SECONDS, measured) + (unusable ? UNUSABLE_SECONDS : 0);
      distances.put(other, distance);
    }
    return distance;
  }

  SiteFacts.Link link(SiteLedger other) {
    return other == this
        ? SiteFacts.Link.FREE
        : links.computeIfAbsent(
            other, to -> SiteFacts.between(place.site(), facts, to.place.site(), to.facts));
  }

  /** Takes a planned transfer off the cap of the link. */
  void reserveTransfer(SiteLedger source, long bytes) {
    SiteFacts.Link link = link(source);
    SiteFacts.Link left =
        new SiteFacts.Link(link.pricePerGb(), link.remainingBytes() - bytes, link.outageExpected());
    links.put(source, left);
    source.links.put(this, left);
  }
}
