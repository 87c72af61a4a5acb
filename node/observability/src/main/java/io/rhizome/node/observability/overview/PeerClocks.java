// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.policy.time.ExpiryClock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares this node's wall clock with those of the peers with which it exchanges reports.
 *
 * <p>Reports are filed by the minute, so nobody reads the problems that a node with a wrong clock
 * reports. Its peers therefore report that clock. A node takes its own clock for the wrong one if
 * most of the compared clocks, itself included, differ from it. In a tie, the problem names both
 * nodes. Thread-safe; does not block.
 */
final class PeerClocks {
  /** Far more than a call takes. Beyond this, a node's reports miss the minutes that are read. */
  private static final Duration TOLERANCE = Duration.ofMinutes(2);

  /** Terms of certificates begin a day early, so a wrong time zone or drift does not harm them. */
  private static final Duration CERTIFICATE_TOLERANCE = Duration.ofDays(1);

  /** A reading counts until the next is overdue: after one minute, or three on a metered link. */
  private static final Duration LIFETIME = Duration.ofSeconds(90);

  private static final Duration METERED_LIFETIME = Duration.ofSeconds(210);

  /** A site with a wrong time server must not hide other problems. */
  private static final int MAX_PROBLEMS = 3;

  private static final String REMEDY = "set the clock that is wrong; NTP keeps it right";

  private final ReportingNode self;
  private final SortedMap<NodeId, Reading> readings = new TreeMap<>();

  /** The two clocks at one moment. */
  private record Reading(Instant peer, Instant own, long atNanos) {
    boolean differs() {
      return Duration.between(own, peer).abs().compareTo(TOLERANCE) > 0;
    }
  }

  PeerClocks(ReportingNode self) {
    this.self = self;
  }

  /** Takes the time that a peer has just sent, and this node's own. */
  synchronized void onReading(NodeId peer, long peerMillis, long ownMillis, long nowNanos) {
    if (!peer.equals(self.id())) {
      readings.put(
          peer,
          new Reading(Instant.ofEpochMilli(peerMillis), Instant.ofEpochMilli(ownMillis), nowNanos));
    }
  }

  synchronized List<Problem> problems(ReportOwners owners, long ownMillis, long nowNanos) {
    readings
        .entrySet()
        .removeIf(entry -> !counts(entry.getKey(), entry.getValue(), owners, nowNanos));
    if (!ExpiryClock.isSet(ownMillis)) {
      return List.of(
          ProblemKind.CLOCK_WRONG.ofThisNode(
              "the clock of node %s says %s"
                  .formatted(self.name(), toSecond(Instant.ofEpochMilli(ownMillis))),
              "set it; NTP keeps it right"));
    }
    List<NodeId> differing =
        readings.entrySet().stream()
            .filter(entry -> entry.getValue().differs())
            .map(Map.Entry::getKey)
            .toList();
    int agreeing = readings.size() - differing.size() + 1;
    return differing.stream()
        .limit(differing.size() > agreeing ? 1 : MAX_PROBLEMS)
        .map(id -> describe(owners.node(id).orElseThrow(), agreeing - differing.size()))
        .toList();
  }

  /**
   * Returns how far this node's clock may be ahead, if at least half of the clocks differ from it
   * by more than a day. That is zero if all those are later. A clock that was never set has no say.
   */
  synchronized Optional<Duration> disputedLead(ReportOwners owners, long nowNanos) {
    List<Duration> leads =
        readings.entrySet().stream()
            .filter(entry -> counts(entry.getKey(), entry.getValue(), owners, nowNanos))
            .map(Map.Entry::getValue)
            .filter(reading -> ExpiryClock.isSet(reading.peer().toEpochMilli()))
            .map(reading -> Duration.between(reading.peer(), reading.own()))
            .toList();
    long differing =
        leads.stream().filter(lead -> lead.abs().compareTo(CERTIFICATE_TOLERANCE) > 0).count();
    return 2 * differing > leads.size()
        ? Stream.concat(leads.stream(), Stream.of(Duration.ZERO)).max(Comparator.naturalOrder())
        : Optional.empty();
  }

  private boolean counts(NodeId id, Reading reading, ReportOwners owners, long nowNanos) {
    return owners
        .node(id)
        .filter(ReportingNode::present)
        .map(peer -> owners.isMetered(self.site(), peer.site()) ? METERED_LIFETIME : LIFETIME)
        .filter(lifetime -> nowNanos - reading.atNanos() < lifetime.toNanos())
        .isPresent();
  }

  /**
   * Describes the difference from a peer's clock.
   *
   * @param lead the clocks that agree with this node's, less those that differ
   */
  private Problem describe(ReportingNode peer, int lead) {
    Reading reading = Objects.requireNonNull(readings.get(peer.id()));
    String summary =
        "the clock of node %s said %s when that of node %s said %s"
            .formatted(peer.name(), toSecond(reading.peer()), self.name(), toSecond(reading.own()));
    if (lead == 0) {
      String pair = Stream.of(self.name(), peer.name()).sorted().collect(Collectors.joining("/"));
      return ProblemKind.CLOCK_WRONG.of(
          pair, self.site().equals(peer.site()) ? self.site() : "", summary, REMEDY);
    }
    ReportingNode wrong = lead > 0 ? peer : self;
    return ProblemKind.CLOCK_WRONG.of(wrong.name(), wrong.site(), summary, REMEDY);
  }

  private static Instant toSecond(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS);
  }
}
