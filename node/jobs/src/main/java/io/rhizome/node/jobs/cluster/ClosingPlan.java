// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static io.rhizome.node.jobs.cluster.StorePhase.CLOSED;
import static io.rhizome.node.jobs.cluster.StorePhase.FROZEN;
import static io.rhizome.node.jobs.cluster.StorePhase.IDLE;
import static io.rhizome.node.jobs.cluster.StorePhase.OPEN;

import io.rhizome.node.jobs.Site;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a node's member of the job store closes and opens. A site's members close together,
 * and any of them opens all.
 *
 * <pre>
 * phase           event                                                        next
 * any             this node uses the store                                     OPEN
 * OPEN            a check finds no work, a minute after the last use           IDLE
 * IDLE            the cluster is not whole                                     OPEN
 * IDLE            all members are IDLE or FROZEN, and the summary is on disk   FROZEN
 * FROZEN          all members are FROZEN, or one is CLOSED and none IDLE       CLOSED
 * FROZEN          a minute has passed                                          OPEN
 * FROZEN, CLOSED  a peer is OPEN, or has another summary                       OPEN
 * CLOSED          a peer is IDLE, or the baseline must drop a node             OPEN
 * </pre>
 *
 * <p>A node does not write from the moment when it reads its summary. So if all summaries are
 * equal, none lacks a write. A new node has no summary, and one that missed a job has an old one.
 * Either opens the store, and gets its replicas.
 *
 * <p>Time is passed in. Not thread-safe.
 */
final class ClosingPlan {
  /** The time without work before the store closes. It lets a client fetch a job's results. */
  static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A client pauses for some seconds between a job's steps, such as its end and its results. */
  static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The time that a frozen node waits for the others. */
  static final long FROZEN_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The time without a quorum before a warning. It lets a starting node find its peers. */
  private static final long MINORITY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final long goneNanos;
  private final String self;

  /** The nodes of a closed store's baseline that have not reported since they were last absent. */
  private final Map<String, Long> absentSince = new TreeMap<>();

  private StorePhase phase = OPEN;
  private StoreSummary summary = StoreSummary.NONE;

  /** True from {@link #beginFreeze} until the next use. */
  private boolean freezing;

  /** The time of the last use, or of freezing. */
  private long sinceNanos;

  /** The time until which the last work counts. A store may stay open without any. */
  private long busyUntilNanos;

  /**
   * Counts the summary's nodes that are not live. A live one need not report while it is closed.
   */
  private int missingNodes;

  /** The time when the quorum was lost. It has no meaning while there is one. */
  private long minoritySinceNanos;

  /**
   * Creates the plan of a node that starts.
   *
   * @param stored the summary; empty if the node stopped with an open store
   * @param goneNanos how long a node must be absent to leave the baseline
   */
  ClosingPlan(String self, Optional<StoreSummary> stored, long goneNanos, long nowNanos) {
    this.self = self;
    this.goneNanos = goneNanos;
    this.sinceNanos = nowNanos;
    this.busyUntilNanos = nowNanos;
    if (stored.isPresent()) {
      phase = CLOSED;
      summary = stored.get();
      summary.nodes().forEach(name -> absentSince.put(name, nowNanos));
      absentSince.remove(self);
    }
  }

  StorePhase phase() {
    return phase;
  }

  /** Returns the summary of the last freezing. It is current only in FROZEN and CLOSED. */
  StoreSummary summary() {
    return summary;
  }

  /** Returns whether this node must not write to the store. */
  boolean isReadOnly() {
    return freezing || phase == CLOSED;
  }

  /** Returns since when nodes were absent while the store was closed. */
  Map<String, Long> absences() {
    return new TreeMap<>(absentSince);
  }

  /** Notes a use for work of this node, such as an upload, a slice or a page of results. */
  void onWork(long nowNanos) {
    busyUntilNanos = nowNanos + BUSY_NANOS;
    onUse(nowNanos);
  }

  boolean hasRecentWork(long nowNanos) {
    return nowNanos - busyUntilNanos < 0;
  }

  void onUse(long nowNanos) {
    phase = OPEN;
    freezing = false;
    sinceNanos = nowNanos;
  }

  /** Notes that a check of all jobs found no work for this node. */
  void onIdle(long nowNanos) {
    if (phase == OPEN && nowNanos - sinceNanos >= QUIET_NANOS) {
      phase = IDLE;
    }
  }

  /**
   * Begins to freeze if all members are idle. If it returns true, the driver writes the summary,
   * and calls {@link #onSummary}, or {@link #onUse} after a failure.
   *
   * @param status the cluster; empty if this node has none, or cannot use it
   */
  boolean beginFreeze(
      long nowNanos, Collection<SitePeer> neighbours, Optional<ClusterStatus> status) {
    if (isReadOnly()) {
      return false;
    }
    if (status.filter(own -> own.active() && own.present().equals(own.counted())).isEmpty()) {
      onUse(nowNanos);
      return false;
    }
    Map<String, SitePeer.Part> reports = reports(neighbours);
    freezing =
        phase == IDLE
            && haveReported(status.get().counted(), reports)
            && reports.values().stream()
                .allMatch(part -> part.phase() == IDLE || part.phase() == FROZEN);
    summary = freezing ? StoreSummary.NONE : summary;
    return freezing;
  }

  /** Notes that the summary is on disk. Returns false if a use has made it void. */
  boolean onSummary(long nowNanos, StoreSummary written) {
    if (freezing) {
      phase = FROZEN;
      summary = written;
      sinceNanos = nowNanos;
      absentSince.clear();
      missingNodes = 0;
    }
    return freezing;
  }

  /** Follows the peers of a frozen or closed store. */
  void onPeers(long nowNanos, Collection<SitePeer> neighbours) {
    if (hasQuorum()) {
      minoritySinceNanos = nowNanos;
    }
    missingNodes = absentNodes(neighbours).size();
    if (phase != FROZEN && phase != CLOSED) {
      return;
    }
    Map<String, SitePeer.Part> reports = reports(neighbours);
    if (phase == CLOSED) {
      noteAbsences(nowNanos, neighbours, reports.keySet());
    }
    if (reports.values().stream().anyMatch(this::disagrees) || isOverdue(nowNanos)) {
      onUse(nowNanos);
    } else if (mayClose(reports)) {
      phase = CLOSED;
    }
  }

  /**
   * A report of IDLE may be older than another peer's of CLOSED, and would open the store again.
   */
  private boolean mayClose(Map<String, SitePeer.Part> reports) {
    return reports.values().stream().noneMatch(part -> part.phase() == IDLE)
        && (haveReported(summary.nodes(), reports)
            || reports.values().stream().anyMatch(part -> part.phase() == CLOSED));
  }

  private boolean disagrees(SitePeer.Part peer) {
    return switch (peer.phase()) {
      case OPEN -> true;
      case IDLE -> phase == CLOSED;
      case FROZEN, CLOSED -> !peer.summary().equals(summary.digest());
    };
  }

  private boolean isOverdue(long nowNanos) {
    return phase == FROZEN
        ? nowNanos - sinceNanos >= FROZEN_NANOS
        : nanosUntilDrop(nowNanos).stream().anyMatch(nanos -> nanos <= 0);
  }

  private void noteAbsences(long nowNanos, Collection<SitePeer> neighbours, Set<String> reported) {
    if (!hasMajority()) {
      // This node may be the absent one.
      absentSince.replaceAll((name, since) -> nowNanos);
    }
    absentNodes(neighbours).forEach(name -> absentSince.putIfAbsent(name, nowNanos));
    absentSince.keySet().removeAll(reported);
  }

  private Set<String> absentNodes(Collection<SitePeer> neighbours) {
    Set<String> absent = new TreeSet<>(summary.nodes());
    absent.remove(self);
    neighbours.forEach(neighbour -> absent.remove(neighbour.name()));
    return absent;
  }

  /** Returns a warning if too few of the summary's nodes are live to open the store. */
  Optional<StoreFault> quorumWarning(long nowNanos) {
    int counted = summary.nodes().size();
    return hasQuorum() || nowNanos - minoritySinceNanos < MINORITY_NANOS
        ? Optional.empty()
        : Optional.of(StoreFault.tooFewNodes(counted - missingNodes, counted));
  }

  private boolean hasQuorum() {
    int counted = summary.nodes().size();
    return counted == 0 || counted - missingNodes >= Site.quorum(counted);
  }

  /**
   * Returns the time until a closed store opens to drop an absent node. Otherwise a site whose
   * nodes retire one by one would lose its majority. A site of two needs none.
   */
  OptionalLong nanosUntilDrop(long nowNanos) {
    return phase == CLOSED && hasMajority()
        ? absentSince.values().stream().mapToLong(since -> goneNanos - (nowNanos - since)).min()
        : OptionalLong.empty();
  }

  private boolean hasMajority() {
    return summary.nodes().size() - absentSince.size() >= Site.majority(summary.nodes().size());
  }

  /** Returns whether all of the members but this node have reported. */
  private boolean haveReported(Set<String> members, Map<String, SitePeer.Part> reports) {
    return members.stream().allMatch(name -> name.equals(self) || reports.containsKey(name));
  }

  private static Map<String, SitePeer.Part> reports(Collection<SitePeer> neighbours) {
    Map<String, SitePeer.Part> reports = new TreeMap<>();
    neighbours.forEach(peer -> peer.said().ifPresent(part -> reports.put(peer.name(), part)));
    return reports;
  }
}
