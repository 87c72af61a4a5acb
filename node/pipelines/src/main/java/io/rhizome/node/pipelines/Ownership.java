// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PipelineClaims.Claim;
import io.rhizome.scheduler.Rendezvous;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node runs a pipeline. It needs only the nodes of the pipeline's site, so it
 * works while the site is cut off. Not thread-safe.
 *
 * <ul>
 *   <li>The owner claims the pipeline each round. It keeps it while its source works, even if a
 *       node that ranks higher returns: each move repeats some inputs.
 *   <li>If claims stop, the candidates take turns in rendezvous order, beginning after the last
 *       owner. Each waits a little longer than the one before it.
 *   <li>An owner that cannot read the source releases the pipeline to the next candidate.
 *   <li>Of two owners, one whose source works stays, and else the one that ranks higher.
 * </ul>
 */
final class Ownership {
  /** The owner counts as lost after missing this many seconds of claims, of one each second. */
  static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** The time between two candidates' turns, in which the first one's claim reaches the second. */
  static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** An owner whose source has worked retries this long, since a restart is the likeliest cause. */
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Bounds the claims of a round in a large site. */
  private static final int MAX_CANDIDATES = 16;

  /** The state of this node's source. {@code FAILED} lasts until the source works again. */
  enum Health {
    CONNECTING,
    FLOWING,
    FAILED,
    /** The camera has refused the login. The owner stays, so that no other node tries it now. */
    REFUSED
  }

  private final NodeId self;
  private final long key;

  /** The last known owner, and its last claim. */
  private @Nullable NodeId owner;

  private Claim claim = Claim.CONNECTING;
  private long claimNanos;

  /** The end of this node's patience with a failed source. */
  private long patientUntilNanos;

  Ownership(NodeId self, String pipeline, long nowNanos) {
    this.self = self;
    this.key = Rendezvous.key(pipeline);
    this.claimNanos = nowNanos;
  }

  /** Returns the nodes that may become a pipeline's owner, in rendezvous order. */
  static List<NodeId> candidates(String pipeline, Collection<NodeId> eligible) {
    long key = Rendezvous.key(pipeline);
    return eligible.stream()
        .sorted(Comparator.comparingLong(node -> Rendezvous.rank(node, key)))
        .limit(MAX_CANDIDATES)
        .toList();
  }

  boolean isOwner() {
    return owner != null && owner.equals(self) && claim != Claim.RELEASED;
  }

  /** Returns the other node that reads the source now, if one is known to. */
  Optional<NodeId> flowingPeer(long nowNanos) {
    return Optional.ofNullable(owner)
        .filter(node -> !node.equals(self) && isFlowing() && nowNanos - claimNanos < LEASE_NANOS);
  }

  /** True if the last claim came from a node, this or another, whose source worked. */
  boolean isFlowing() {
    return claim == Claim.FLOWING;
  }

  /**
   * Runs a round, and returns the claim to send to the other candidates.
   *
   * @param health ignored unless this node is the owner
   */
  Optional<Claim> onRound(long nowNanos, List<NodeId> candidates, Health health) {
    if (!candidates.contains(self)) {
      return standAside(nowNanos);
    }
    if (!isOwner()) {
      long waitNanos = claim == Claim.RELEASED ? TURN_NANOS / 2 : LEASE_NANOS;
      if (nowNanos - claimNanos < waitNanos + turn(candidates) * TURN_NANOS) {
        return Optional.empty();
      }
      patientUntilNanos = nowNanos;
      return set(self, Claim.CONNECTING, nowNanos);
    }
    if (health == Health.FLOWING) {
      patientUntilNanos = nowNanos + PATIENCE_NANOS;
      return set(self, Claim.FLOWING, nowNanos);
    }
    boolean givesUp =
        health == Health.FAILED && candidates.size() > 1 && nowNanos - patientUntilNanos >= 0;
    return set(self, givesUp ? Claim.RELEASED : Claim.CONNECTING, nowNanos);
  }

  /**
   * Runs a round of a node that is no candidate. Such a node gets no claims, so silence tells it
   * nothing. Once it is a candidate, it waits for a release or a lease, as after its start.
   */
  private Optional<Claim> standAside(long nowNanos) {
    if (!isOwner() && (owner == null || nowNanos - claimNanos >= LEASE_NANOS)) {
      owner = null;
      claim = Claim.CONNECTING;
      claimNanos = nowNanos;
    }
    return release(nowNanos);
  }

  /** Gives the pipeline up, and returns the claim to send if this node was its owner. */
  Optional<Claim> release(long nowNanos) {
    return isOwner() ? set(self, Claim.RELEASED, nowNanos) : Optional.empty();
  }

  void onClaim(long nowNanos, NodeId from, Claim theirs) {
    // A release says nothing about the pipeline if another node has it by now.
    boolean counts =
        theirs == Claim.RELEASED
            ? owner == null || from.equals(owner)
            : !isOwner() || beatsOurs(from, theirs);
    if (counts) {
      var _ = set(from, theirs, nowNanos);
    }
  }

  private boolean beatsOurs(NodeId other, Claim theirs) {
    return theirs == claim ? rank(other) < rank(self) : theirs == Claim.FLOWING;
  }

  /** Counts the candidates before this node, in a ring that ends with the last owner. */
  private long turn(List<NodeId> candidates) {
    long start = owner == null ? Long.MIN_VALUE : rank(owner) + 1;
    return candidates.stream()
        .filter(node -> Long.compareUnsigned(rank(node) - start, rank(self) - start) < 0)
        .count();
  }

  private long rank(NodeId node) {
    return Rendezvous.rank(node, key);
  }

  private Optional<Claim> set(NodeId node, Claim latest, long nowNanos) {
    owner = node;
    claim = latest;
    claimNanos = nowNanos;
    return Optional.of(latest);
  }
}
