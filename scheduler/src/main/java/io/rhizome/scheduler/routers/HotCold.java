// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Outcome;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteDecision.Considered;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * The default router. Among the holders with a recent load report, it avoids the hot ones and picks
 * the one with the lowest estimated latency.
 *
 * <p><b>Goals.</b> Minimize latency without herding, at a cost independent of the number of
 * holders. Keep a request on its entry node unless that is slower.
 *
 * <p><b>Constraints.</b> Load reports are stale, so always picking the least loaded node sends
 * every sender's burst there. In-flight counts alone ignore differences in speed and distance.
 *
 * <p><b>Algorithm.</b> Extends the hot-cold lexicographic rule (B. Wydrowski et al., "Load is not
 * what you should balance: Introducing Prequal", NSDI 2024) with network and transfer time. With at
 * most {@value ProbePool#CAPACITY} holders, the shortlist contains all of them. Otherwise it
 * contains this node, if eligible, and up to {@value ProbePool#CAPACITY} holders that reported
 * within the last second and got no request since. Random holders fill it up to {@value
 * #MIN_SHORTLIST}.
 *
 * <p>A node is hot if its {@link Load#pressure} is at least 1 and above the shortlist's {@code
 * hot_quantile}. By default that takes at least seven nodes. Among the others, the lowest {@code
 * network + transfer + queue + service + risk} wins. Ties go to this node, or else are broken
 * randomly. Requests sent since a report count as in flight. Each decision also probes up to
 * {@value #MAX_ASKED} random holders whose report is older than 250 ms.
 *
 * <p>If this node is a holder with a free slot, a peer that is not {@linkplain NodeView#isMeasured
 * measured} cannot win.
 *
 * <p>While this node is less than half full, it gets a lead of 10 ms for a batch request. Such
 * requests want throughput, and a hop costs both nodes processor time. A fuller node gets no lead,
 * because its load omits the batch requests that wait for the slots reserved for live ones.
 *
 * <p><b>Risk</b> is {@code service * min(pressure, 2)^2} and accounts for requests from other
 * senders. All nodes with a free slot report an empty queue, so the fastest would otherwise attract
 * every sender. The busier a node was, the more likely it is full when the request arrives. Compare
 * the cubic term of C3 (L. Suresh et al., NSDI 2015).
 *
 * <p><b>Backup.</b> If the winner is a slow machine nearby, the decision offers a clearly faster
 * one as a backup, which bounds the latency of a long run. See {@link BackupChoice}.
 *
 * <p><b>Example.</b> Seven holders each have a service time of 1 ms. A is 2 ms away with a 10 ms
 * queue. B is 5 ms away and idle. C is 1 ms away with a 2 ms queue, and is the only one with
 * requests in flight: 9, for a limit of 4. The others are 20 ms away. C would respond in 4 ms but
 * is hot. A takes 13 ms and B 6 ms, so B wins.
 *
 * <p>Parameter: {@code hot_quantile} (0 to 1, default 0.84).
 *
 * <p>State: a {@link ProbePool} per model. Thread-safe.
 */
public final class HotCold implements Router {
  private static final String NAME = "hot_cold";
  private static final String UNMEASURED = "not measured yet";
  private static final String SMALL_GAIN = "not worth a hop for a batch request";
  private static final double HOT_QUANTILE = 0.84;
  private static final double FULL = Math.nextDown(1.0);
  private static final int MIN_SHORTLIST = 2;
  private static final int MAX_ASKED = 2;
  private static final int DRAWS = 6;

  /** Caps the risk term. Above this pressure, the reported queue time is penalty enough. */
  private static final double MAX_PRESSURE = 2;

  private static final long ASK_AGE_NANOS = 250_000_000L;

  /** A pause of the JVM adds several milliseconds to a node's mean run time, for up to a second. */
  private static final long BATCH_LEAD_NANOS = 10_000_000L;

  private final double hotQuantile;
  private final PerModelState<ProbePool> pools = new PerModelState<>(ProbePool::new);

  /** Creates the router with the paper's quantile. */
  public HotCold() {
    this(HOT_QUANTILE);
  }

  private HotCold(double hotQuantile) {
    this.hotQuantile = hotQuantile;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Router with(SortedMap<String, String> given) {
    return Parameters.read(
        NAME,
        given,
        parameters -> new HotCold(parameters.number("hot_quantile", hotQuantile, 0, 1)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    List<NodeView> shortlist = shortlist(candidates, random);
    if (shortlist.isEmpty()) {
      return candidates.refuse();
    }
    Estimate[] estimates = new Estimate[shortlist.size()];
    for (int i = 0; i < estimates.length; i++) {
      estimates[i] = shortlist.get(i).estimate(request.bytes());
    }
    double hot = hotAbove(shortlist);
    boolean freeHere = hasFreeSlot(shortlist, view.self());
    long lead = freeHere ? leadNanos(candidates) : 0;
    // Start at a random index to break ties randomly.
    int from = random.nextInt(estimates.length);
    int best = best(shortlist, estimates, hot, from, view.self(), freeHere, lead);
    long bestNanos = estimates[best].totalNanos();
    List<Considered> others = new ArrayList<>(estimates.length);
    for (int i = 0; i < estimates.length; i++) {
      if (i != best) {
        NodeView node = shortlist.get(i);
        boolean sooner = estimates[i].totalNanos() < bestNanos;
        boolean outweighed =
            shortlist.get(best).id().equals(view.self())
                && bestNanos - estimates[i].totalNanos() <= lead;
        String ifSooner = outweighed ? SMALL_GAIN : "busier";
        String verdict = node.load().pressure() > hot ? "hot" : sooner ? ifSooner : "slower";
        boolean passedOver = freeHere && isUnmeasuredPeer(node, view.self());
        others.add(
            new Considered(node.id(), estimates[i], passedOver ? UNMEASURED : verdict, passedOver));
      }
    }
    NodeView winner = shortlist.get(best);
    RouteDecision decision =
        candidates.choose(winner, others).asking(toAsk(candidates, winner, random));
    int backup = BackupChoice.among(shortlist, estimates, best, request.model(), view);
    return backup == BackupChoice.NONE
        ? decision
        : decision.backedBy(candidates.choose(shortlist.get(backup)));
  }

  private static boolean hasFreeSlot(List<NodeView> shortlist, NodeId self) {
    for (NodeView node : shortlist) {
      if (node.id().equals(self)) {
        return node.hasFreeSlot();
      }
    }
    return false;
  }

  /** Returns the time by which this node, which has a free slot, may be slower than a peer. */
  private static long leadNanos(Candidates candidates) {
    return candidates.request().priority() == Priority.BATCH
            && candidates.here().filter(node -> node.load().pressure() < 0.5).isPresent()
        ? BATCH_LEAD_NANOS
        : 0;
  }

  private static boolean isUnmeasuredPeer(NodeView node, NodeId self) {
    return !node.isMeasured() && !node.id().equals(self);
  }

  private static int best(
      List<NodeView> shortlist,
      Estimate[] estimates,
      double hot,
      int from,
      NodeId self,
      boolean freeHere,
      long leadNanos) {
    int best = -1;
    double least = 0;
    for (int step = 0; step < estimates.length; step++) {
      int i = from + step < estimates.length ? from + step : from + step - estimates.length;
      NodeView node = shortlist.get(i);
      double nanos =
          (double) estimates[i].totalNanos()
              + riskNanos(node.load())
              - (node.id().equals(self) ? leadNanos : 0);
      boolean wins = best < 0 || nanos < least || (nanos == least && node.id().equals(self));
      if (wins && node.load().pressure() <= hot && !(freeHere && isUnmeasuredPeer(node, self))) {
        best = i;
        least = nanos;
      }
    }
    if (best < 0) {
      throw new IllegalStateException("every node is above the hot quantile");
    }
    return best;
  }

  private static double riskNanos(Load load) {
    double pressure = Math.min(MAX_PRESSURE, load.pressure());
    return load.serviceNanos() * pressure * pressure;
  }

  /** Draws probe targets from all candidates, to discover nodes that became fast or idle. */
  private static List<NodeId> toAsk(
      Candidates candidates, NodeView winner, RandomGenerator random) {
    List<NodeId> ask = new ArrayList<>(MAX_ASKED);
    NodeId self = candidates.view().self();
    for (int i = 0; i < DRAWS && ask.size() < MAX_ASKED; i++) {
      NodeView drawn = candidates.draw(random).orElse(winner);
      if (drawn.loadAgeNanos() > ASK_AGE_NANOS
          && !drawn.id().equals(winner.id())
          && !drawn.id().equals(self)
          && !ask.contains(drawn.id())) {
        ask.add(drawn.id());
      }
    }
    return ask;
  }

  private List<NodeView> shortlist(Candidates candidates, RandomGenerator random) {
    if (candidates.bound() <= ProbePool.CAPACITY) {
      return candidates.all();
    }
    List<NodeView> shortlist = new ArrayList<>(1 + ProbePool.CAPACITY);
    candidates.here().ifPresent(shortlist::add);
    NodeId self = candidates.view().self();
    ProbePool pool = pools.of(candidates.request().model());
    for (ProbePool.Entry entry : pool.fresh(candidates.view().nowNanos())) {
      if (entry.uses() == 0 && !entry.node().equals(self)) {
        NodeView node = candidates.of(entry.node()).orElse(null);
        if (node != null) {
          shortlist.add(node);
        }
      }
    }
    // Add as few random nodes as possible, because a node without a report looks idle.
    for (int i = 0; i < DRAWS && shortlist.size() < MIN_SHORTLIST; i++) {
      candidates
          .draw(random)
          .filter(node -> shortlist.stream().noneMatch(there -> there.id().equals(node.id())))
          .ifPresent(shortlist::add);
    }
    return shortlist;
  }

  private double hotAbove(List<NodeView> shortlist) {
    // Only full nodes can be hot, so only their pressures need sorting.
    double[] pressures = new double[shortlist.size()];
    int full = 0;
    for (NodeView node : shortlist) {
      if (isFull(node.load())) {
        pressures[full++] = node.load().pressure();
      }
    }
    int rank = Math.max(0, (int) StrictMath.ceil(hotQuantile * pressures.length) - 1);
    int rankAmongFull = rank - (pressures.length - full);
    if (rankAmongFull < 0) {
      return FULL;
    }
    Arrays.sort(pressures, 0, full);
    return pressures[rankAmongFull];
  }

  private static boolean isFull(Load load) {
    return load.inFlight() >= load.limit();
  }

  @Override
  public void onSent(long nowNanos, Request request, RouteDecision decision) {
    if (decision.action() instanceof Action.Forward forward) {
      pools.of(request.model()).use(forward.holder());
    }
  }

  @Override
  public void onOutcome(long nowNanos, Request request, Outcome outcome) {
    Failure.Kind failure = outcome.failure();
    if (failure != null && failure.wasUnheard()) {
      pools.of(request.model()).remove(outcome.holder());
    }
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    pools.of(model).add(nowNanos, node, load);
  }
}
