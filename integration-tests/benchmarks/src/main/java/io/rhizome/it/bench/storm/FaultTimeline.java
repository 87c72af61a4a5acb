// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Says which nodes and links were well during a span of time. */
record FaultTimeline(List<Event.Fault> faults) {
  /**
   * The time that the mesh gets to use a node again, or to go around a broken link. It is twice
   * what the docs promise, so that a slow machine meets it too.
   */
  static final long GRACE_MILLIS = 30_000;

  /** Returns the faults that could be felt at any time of the span. */
  List<Event.Fault> during(long fromMillis, long toMillis) {
    return faults.stream()
        .filter(fault -> fault.beginMillis() <= toMillis)
        .filter(fault -> fault.endMillis() + GRACE_MILLIS >= fromMillis)
        .toList();
  }

  boolean had(String host, Impact.Effect effect, long fromMillis, long toMillis) {
    return during(fromMillis, toMillis).stream()
        .anyMatch(fault -> fault.impact().has(effect, host));
  }

  /** Returns true if a kill of the node began within a margin of a time. A kill takes a moment. */
  boolean wasKilledNear(String host, long millis, long marginMillis) {
    return faults.stream()
        .filter(fault -> fault.what().startsWith("kill"))
        .filter(fault -> Math.abs(fault.beginMillis() - millis) <= marginMillis)
        .anyMatch(fault -> fault.impact().has(Impact.Effect.DOWN, host));
  }

  /**
   * Returns true if both nodes were up and had a path throughout. A path around a broken link
   * counts unless another fault may have hit the third node.
   */
  boolean hadPath(String one, String other, long fromMillis, long toMillis) {
    List<Event.Fault> felt = during(fromMillis, toMillis);
    String link = Impact.link(one, other);
    return felt.stream()
        .map(Event.Fault::impact)
        .noneMatch(impact ->
            impact.has(Impact.Effect.DOWN, one)
                || impact.has(Impact.Effect.DOWN, other)
                || impact.severedLinks().contains(link)
                || (impact.brokenLinks().contains(link) && felt.size() > 1));
  }

  /**
   * Returns true if a node was sure to reach a majority with a leader: no link failed, and at most
   * one other node did, long enough ago for an election.
   */
  boolean hadMajority(String host, long fromMillis, long toMillis) {
    Set<String> struck = new HashSet<>();
    for (Event.Fault fault : during(fromMillis, toMillis)) {
      Impact impact = fault.impact();
      if (!impact.severedLinks().isEmpty()
          || !impact.brokenLinks().isEmpty()
          || fromMillis < fault.beginMillis() + GRACE_MILLIS) {
        return false;
      }
      struck.addAll(impact.hosts());
    }
    return struck.size() <= 1 && !struck.contains(host);
  }

  /** Returns true if the holder could have answered the request. */
  boolean couldServe(String holder, Event.Request request) {
    long from = request.beginMillis();
    long to = request.endMillis();
    String link = Impact.link(request.entry(), holder);
    boolean justBroken =
        during(from, to).stream()
            .filter(fault -> fault.impact().brokenLinks().contains(link))
            .anyMatch(fault -> from < fault.beginMillis() + GRACE_MILLIS);
    return !justBroken
        && hadPath(request.entry(), holder, from, to)
        && !had(holder, Impact.Effect.NOT_SERVING, from, to);
  }
}
