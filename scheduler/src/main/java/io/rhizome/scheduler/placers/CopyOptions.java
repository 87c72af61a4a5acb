// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import java.util.List;
import java.util.SortedMap;

/**
 * The facts from which a placement rule chooses the holders of one model version.
 *
 * @param minimum the fewest copies that policy allows; at least 1
 * @param demand requests a second, by the site where they enter
 * @param candidates the nodes that may keep their copy or take one, in the order of their ids
 */
public record CopyOptions(
    String model,
    long version,
    long fileBytes,
    int minimum,
    SortedMap<String, Double> demand,
    List<Candidate> candidates) {

  /**
   * A node that policy allows to hold a copy, and that has the room for it.
   *
   * @param hasCopy true if the node has a copy or is loading one
   * @param utilization the busy share of its cores
   * @param pricePerHour the price of compute at its site
   * @param secondsFrom the delay of a request from each site that has demand
   */
  public record Candidate(
      NodeId id,
      Place place,
      SortedMap<String, String> labels,
      boolean hasCopy,
      int cores,
      double utilization,
      double pricePerHour,
      SortedMap<String, Double> secondsFrom) {}

  /** Returns the candidates that have a copy. */
  public List<NodeId> holders() {
    return candidates.stream().filter(Candidate::hasCopy).map(Candidate::id).toList();
  }
}
