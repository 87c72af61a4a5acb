// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.share;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteRules;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the holders that may take parts of one request.
 *
 * <p>The request's router chooses a holder as for the whole request. That choice fixes the version
 * and the dearest place. Any other {@linkplain Candidates candidate} with the same weights may take
 * parts, unless its link, energy or tier is dearer. Not thread-safe.
 */
public final class ShareHolders {
  /** Bounds the time of a decision, and the parts in flight. The nearest holders are used. */
  private static final int MAX_HOLDERS = 32;

  /** A shorter request gains less than its parts cost. */
  private static final long MIN_SHARED_NANOS = 100_000_000L;

  /** A request of this length goes in parts even to one holder, since a second may load in time. */
  private static final long MIN_LOAD_NANOS = 2_000_000_000L;

  /** The speed assumed without a report: 16 ms for a passage or an image. */
  private static final Cost ASSUMED = new Cost(0, 125_000, 0, 0);

  /** The assumed time may be far too long for a GPU, so it decides only from this much work. */
  private static final long MIN_UNMEASURED_WORK = 16L * Cost.ROW_WORK;

  /** The time for which a holder gets no part after it has rejected one as overloaded. */
  private static final long REST_NANOS = 1_000_000_000L;

  private static final int MAX_ASSUMED_SLOWDOWN = 4;

  private final Request whole;
  private final NodeView first;
  private final Predicate<NodeId> hasSameWeights;
  private final Cost cost;
  private final boolean ofEngines;
  private final SortedSet<NodeId> lost;
  private final Map<NodeId, Long> rejectedNanos = new TreeMap<>();
  private long longestWaitNanos;

  private ShareHolders(
      Request whole, NodeView first, Cost cost, @Nullable Function<NodeId, Optional<?>> weights) {
    this.whole = whole;
    this.first = first;
    this.cost = cost;
    Optional<?> wanted = weights == null ? Optional.empty() : weights.apply(first.id());
    this.hasSameWeights =
        id -> weights == null || (wanted.isPresent() && wanted.equals(weights.apply(id)));
    this.ofEngines = weights != null;
    this.lost = new TreeSet<>(whole.path().tried());
  }

  /** Tests quickly whether a request may be long enough at any of several holders. */
  public static boolean mayGain(Request request, ClusterView view) {
    SortedSet<NodeId> holders = view.holders(request.model()).all(request.version());
    return holders.size() > 1
        && (request.work() >= MIN_UNMEASURED_WORK
            || holders.stream()
                .limit(MAX_HOLDERS)
                .anyMatch(id -> isWorthSharing(view.cost(id, request.model()), request)));
  }

  private static boolean isWorthSharing(@Nullable Cost known, Request request) {
    return known == null
        ? request.work() >= MIN_UNMEASURED_WORK
        : known.nanos(request.work()) >= MIN_SHARED_NANOS;
  }

  /**
   * Returns the holders of a request; empty if it should run whole.
   *
   * @param choice the router's choice for the whole request
   * @param weights identifies the weights of a holder's attached engine, if they are known; null
   *     for a stored model
   */
  public static Optional<ShareHolders> of(
      Request request,
      ClusterView view,
      Action choice,
      @Nullable Function<NodeId, Optional<?>> weights) {
    if (choice instanceof Action.Refuse) {
      return Optional.empty();
    }
    NodeId holder = choice instanceof Action.Forward forward ? forward.holder() : view.self();
    long version =
        choice instanceof Action.Forward forward
            ? forward.version()
            : ((Action.RunHere) choice).version();
    Cost known = view.cost(holder, request.model());
    return view.node(holder)
        .filter(node -> isWorthSharing(known, request))
        .map(node ->
            new ShareHolders(
                request.withVersion(version), node, known == null ? ASSUMED : known, weights))
        .filter(found -> found.offers(view).size() > 1 || found.mayGrow(view));
  }

  private boolean isLong() {
    return Math.max(longestWaitNanos, cost.nanos(whole.work())) >= MIN_LOAD_NANOS;
  }

  /**
   * Records the measured time for the rows that wait. If it is long, idle engines get parts too.
   */
  public void onWaiting(long nanos) {
    longestWaitNanos = Math.max(longestWaitNanos, nanos);
  }

  /** True if a holder still has the weights with which the request began. */
  public boolean hasSameWeights(NodeId holder) {
    return hasSameWeights.test(holder);
  }

  /** True if a holder that has rejected a part will be offered another soon. */
  public boolean hasResting() {
    return !rejectedNanos.isEmpty();
  }

  private boolean mayGrow(ClusterView view) {
    RouteRules rules = view.rules(whole);
    // The speed of an engine is unknown until parts have run.
    return (ofEngines || isLong())
        && view.holders(whole.model()).all(whole.version()).stream()
            .flatMap(id -> view.node(id).stream())
            .anyMatch(node ->
                !node.id().equals(first.id())
                    && rules.checkRun(node.place()) == null
                    && mayHelp(view, node));
  }

  /** The version that all parts run. */
  public long version() {
    return whole.version();
  }

  /** Returns the healthy holders that may take a part now. */
  public List<SharePlan.Offer> offers(ClusterView view) {
    rejectedNanos.values().removeIf(then -> view.nowNanos() - then >= REST_NANOS);
    Request rest = whole.withPath(whole.path().withTried(lost));
    return (ofEngines && isLong() ? Candidates.withIdle(rest, view) : Candidates.of(rest, view))
        .all().stream()
            .filter(node ->
                !node.isDoubted() && !rejectedNanos.containsKey(node.id()) && mayHelp(view, node))
            .map(node -> offerOf(view, node))
            .sorted(Comparator.comparingLong(SharePlan.Offer::delayNanos))
            .limit(MAX_HOLDERS)
            .toList();
  }

  private SharePlan.Offer offerOf(ClusterView view, NodeView node) {
    Estimate estimate = node.estimate(whole.bytes());
    long runNanos =
        Objects.requireNonNullElse(view.cost(node.id(), whole.model()), cost).nanos(whole.work());
    // A slow run must not exclude a holder for ever. If it is that slow, its part is repeated.
    runNanos = Math.min(runNanos, MAX_ASSUMED_SLOWDOWN * cost.nanos(whole.work()));
    return new SharePlan.Offer(
        node.id(),
        estimate.networkNanos(),
        ((double) runNanos + estimate.transferNanos()) / whole.work(),
        node.load().limit());
  }

  private boolean mayHelp(ClusterView view, NodeView node) {
    Place there = node.place();
    Place chosen = first.place();
    String ownSite = view.node(view.self()).map(here -> here.place().site()).orElse("");
    return hasSameWeights.test(node.id())
        && there.pricePerGb() <= chosen.pricePerGb()
        && there.energyWeight() <= chosen.energyWeight()
        && (there.tier().equals(chosen.tier()) || there.site().equals(ownSite))
        && (there.site().equals(chosen.site()) || !view.isMetered(node.id()));
  }

  /** Returns the request of a part, which may run only at that holder. */
  public Request requestAt(NodeId holder, long bytes) {
    return whole
        .withSize(bytes, 0)
        .withPath(whole.path().withTried(lost).withOnly(new TreeSet<>(List.of(holder))));
  }

  /** Records that a holder has rejected a part as overloaded. */
  public void onOverloaded(long nowNanos, NodeId holder) {
    rejectedNanos.put(holder, nowNanos);
  }

  /** Records that a holder has lost or refused a part. It gets no further one. */
  public void onLost(NodeId holder) {
    lost.add(holder);
  }
}
