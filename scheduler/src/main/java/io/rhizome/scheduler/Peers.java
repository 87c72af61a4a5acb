// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.NodeView.Standing;
import io.rhizome.scheduler.resilience.OutlierDetector;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the load, latency and health of peers from request traffic, and passes load reports to the
 * routers. The driver reports events and sends the load probes that this class asks for.
 *
 * <p>Thread-safe.
 */
public final class Peers {
  /** A peer that reported its load this recently is reachable, whatever gossip probes show. */
  private static final long REACHABLE_NANOS = 1_000_000_000L;

  private final ConcurrentMap<NodeId, PeerStats> stats = new ConcurrentSkipListMap<>();
  private final OutlierDetector outliers = new OutlierDetector();
  private final Supplier<List<Router>> routers;
  private final ModelRunTimes ownRuns;
  private volatile int count;

  /** The period in which peers measure the load that they report. Real nodes measure each time. */
  private long reportPeriodNanos;

  /** The latest end of any peer's back-off. Look-ups are skipped after this time. */
  private final AtomicLong refusedUntilNanos = new AtomicLong();

  /**
   * Creates an empty tracker.
   *
   * @param routers supplies all routers currently in use
   */
  public Peers(Supplier<List<Router>> routers) {
    this(routers, new ModelRunTimes());
  }

  /** Creates an empty tracker for executors, which several models share. */
  public Peers(Supplier<List<Router>> routers, ModelRunTimes ownRuns) {
    this.routers = routers;
    this.ownRuns = ownRuns;
  }

  /**
   * Makes ages count from the last multiple of a period, at which simulated peers measure. Call it
   * before the first use.
   */
  public void setReportPeriod(long nanos) {
    reportPeriodNanos = nanos;
  }

  /** Returns this node's {@link ModelRunTimes#nanos}, with which those of peers are compared. */
  public long ownModelNanos(String model) {
    return ownRuns.nanos(model);
  }

  /** Returns this node's load as its report for a model. */
  public Load report(long nowNanos, Load own, String model) {
    return own.withModelNanos(ownRuns.nanos(model)).withCost(ownCost(nowNanos, model));
  }

  /** Returns the cost of a model at this node; null if it has not run here. */
  public @Nullable Cost ownCost(long nowNanos, String model) {
    return ownRuns.cost(nowNanos, model);
  }

  /** See {@link ClusterView#cost}. */
  public @Nullable Cost cost(long nowNanos, NodeId peer, String model) {
    PeerStats known = stats.get(peer);
    return known == null ? null : known.cost(nowNanos, model);
  }

  /** See {@link ClusterView#modelNanos}. */
  public long modelNanos(NodeId peer, String model) {
    PeerStats known = stats.get(peer);
    return known == null ? ModelRunTimes.UNKNOWN : known.modelNanos(model);
  }

  /** Drops the statistics of peers not in {@code members}, which includes the local node. */
  public void retain(Set<NodeId> members) {
    count = Math.max(0, members.size() - 1);
    for (NodeId peer : stats.keySet()) {
      if (!members.contains(peer)) {
        stats.remove(peer);
        outliers.forget(peer);
      }
    }
  }

  private PeerStats of(NodeId peer) {
    return stats.computeIfAbsent(peer, id -> new PeerStats());
  }

  /** Records that a request was sent to the peer. */
  public void onSent(NodeId peer) {
    of(peer).onSent();
  }

  /** Records that a request completed or was abandoned. Call before {@link #onReport}. */
  public void onEnded(NodeId peer) {
    of(peer).onEnded();
  }

  /** Records that a request to a holder timed out or lost to a hedge, this long after sending. */
  void onAbandoned(long nowNanos, NodeId holder, long elapsedNanos, long bytes) {
    of(holder).onAbandoned(nowNanos, elapsedNanos, bytes);
  }

  /**
   * Records the report that came with a response or rejection.
   *
   * @param model the requested model; empty if the peer was only a relay
   * @param networkNanos the round-trip time, excluding the time spent on the peer
   * @param bytes the size of the request
   */
  public void onReport(
      long nowNanos, NodeId peer, String model, long networkNanos, long bytes, Load load) {
    PeerStats known = of(peer);
    known.onNetwork(nowNanos, networkNanos, bytes);
    known.onModelTime(nowNanos, model, load);
    known.onResponseServiceTime(load.serviceNanos());
    recordLoad(nowNanos, peer, model, load);
    outliers.onAnswer(peer);
  }

  /**
   * Records an overload rejection. Call after {@link #onReport}.
   *
   * @param retryNanos the retry delay that the peer reported; 0 if unknown
   */
  public void onRefusal(long nowNanos, NodeId peer, Request request, long retryNanos, Load load) {
    long until = of(peer).refusals.add(nowNanos, request, retryNanos, load);
    var _ = refusedUntilNanos.accumulateAndGet(until, (a, b) -> a - b > 0 ? a : b);
  }

  /** See {@link ClusterView#retryNanos}. */
  public long retryNanos(long nowNanos, NodeId peer, Request request) {
    if (refusedUntilNanos.get() - nowNanos <= 0) {
      return 0;
    }
    PeerStats known = stats.get(peer);
    return known == null ? 0 : known.refusals.retryNanos(nowNanos, request);
  }

  /** Records the reply to a load probe. {@code model} is empty if the probe named none. */
  public void onLoad(long nowNanos, long askedAtNanos, NodeId peer, String model, Load load) {
    of(peer).onModelTime(nowNanos, model, load);
    of(peer).onProbeReply(nowNanos, nowNanos - askedAtNanos, load.steadyServiceNanos());
    recordLoad(nowNanos, peer, model, load);
    outliers.onLoad(peer);
  }

  /**
   * Records a peer's load as reported by a third, overloaded node. A newer report from the peer
   * itself wins. Does not prove that the peer is reachable.
   */
  public void onRelayedLoad(long reportedAtNanos, NodeId peer, String model, Load load) {
    if (of(peer).onIndirectLoad(reportedAtNanos, load)) {
      notifyRouters(reportedAtNanos, peer, model, load);
    }
  }

  /** Delivers a peer's router payload to the local routers of the same name. */
  public void onPayload(long nowNanos, NodeId peer, String model, RouterPayload payload) {
    if (payload.hasValidSize()) {
      for (Router router : routers.get()) {
        if (router.name().equals(payload.router())) {
          router.onPayload(nowNanos, model, peer, payload.bytes());
        }
      }
    }
  }

  private void recordLoad(long nowNanos, NodeId peer, String model, Load load) {
    of(peer).onLoad(nowNanos, load);
    if (!model.isEmpty()) {
      notifyRouters(nowNanos, peer, model, load);
    }
  }

  private void notifyRouters(long reportedAtNanos, NodeId peer, String model, Load load) {
    routers.get().forEach(router -> router.onLoad(reportedAtNanos, model, peer, load));
  }

  /**
   * Records that an attempt or load probe broke or timed out.
   *
   * @param connection true for a connection failure
   * @return true if this failure ejected the peer
   */
  public boolean onFailure(long nowNanos, NodeId peer, boolean connection) {
    PeerStats known = stats.get(peer);
    if (known == null) {
      return false;
    }
    known.onFailure(nowNanos);
    return outliers.onFailure(nowNanos, peer, connection, count);
  }

  /** Returns the wanted peers that were not probed recently. The caller must probe their load. */
  public List<NodeId> toAsk(long nowNanos, List<NodeId> wanted) {
    List<NodeId> ask = new ArrayList<>(wanted.size());
    for (NodeId peer : wanted) {
      if (of(peer).tryProbe(nowNanos)) {
        ask.add(peer);
      }
    }
    return ask;
  }

  /** Returns the ejected peers that are due for a load probe. Call a few times per second. */
  public List<NodeId> onTick(long nowNanos) {
    return onTick(nowNanos, router -> router.onTick(nowNanos));
  }

  /**
   * True if {@link #onTick} has a peer to return before that time. Otherwise it may pause until
   * then.
   */
  public boolean hasProbeDueBefore(long nanos) {
    return outliers.hasProbeDueBefore(nanos);
  }

  /** Does the same as {@link #onTick(long)}, but leaves the call of each router to {@code tick}. */
  public List<NodeId> onTick(long nowNanos, Consumer<Router> tick) {
    routers.get().forEach(tick);
    return toAsk(nowNanos, outliers.dueForAsking(nowNanos));
  }

  /**
   * Returns the time since the peer itself last reported; {@link Long#MAX_VALUE} if it never did.
   */
  long silentNanos(long nowNanos, NodeId peer) {
    PeerStats known = stats.get(peer);
    return known == null ? Long.MAX_VALUE : known.silentNanos(nowNanos);
  }

  /** Combines the membership view of a peer with its request statistics. */
  public NodeView learnt(long nowNanos, NodeView gossiped) {
    PeerStats known = stats.get(gossiped.id());
    if (known == null) {
      return gossiped;
    }
    long age = known.loadAgeNanos(nowNanos);
    Reachability reachability =
        known.silentNanos(nowNanos) <= REACHABLE_NANOS
            ? Reachability.DIRECT
            : gossiped.reachability();
    // A direct response outweighs suspicion by other members.
    Standing standing =
        reachability instanceof Reachability.Direct ? Standing.WELL : gossiped.standing();
    long measured = known.rttNanos(nowNanos);
    if (reportPeriodNanos > 0 && age != Long.MAX_VALUE) {
      age += Math.max(0, measured) / 2;
      age += Math.floorMod(nowNanos - age, reportPeriodNanos);
    }
    return new NodeView(
        gossiped.id(),
        outliers.isEjected(gossiped.id()) ? Standing.EJECTED : standing,
        reachability,
        measured >= 0 ? measured : gossiped.rttNanos(),
        known.transferNanosPerKib(nowNanos),
        known.load(nowNanos),
        age,
        known.outstanding(),
        gossiped.place());
  }

  /** The total number of ejections. */
  public long ejections() {
    return outliers.ejections();
  }
}
