// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Outcome;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteDecision.Considered;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.ProbePool.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Prequal with asynchronous probes (B. Wydrowski et al., "Load is not what you should balance:
 * Introducing Prequal", NSDI 2024, section 4). The origin of {@link HotCold} and its baseline.
 *
 * <p><b>Goals.</b> Low tail latency within one data centre with heterogeneous servers and
 * antagonist load. Network and transfer time are ignored.
 *
 * <p><b>Algorithm.</b> Each request probes the load of {@code probes} random holders for future
 * requests. A pool keeps the latest {@value ProbePool#CAPACITY} replies for up to {@code
 * max_age_ms}. A holder is hot if its requests in flight exceed the {@code quantile} of recent
 * replies. The request goes to the non-hot holder with the lowest queue plus service time or, if
 * all are hot, to the one with the fewest in flight. That holder's count is then incremented. With
 * fewer than {@value #MIN_POOL} replies in the pool, the choice is random.
 *
 * <p>Each request removes one reply, alternately the oldest and the worst. The worst is the hot
 * holder with the most in flight, or else the slowest. A reply is used for {@code b = max(1, 2 /
 * ((1 - 16 / holders) * probes - 1))} requests, with randomized rounding.
 *
 * <p><b>Differences from the paper.</b> The pool keeps only the newest reply per node. Nothing is
 * removed from a half-empty pool. Reuse is unlimited if there are too few holders for {@code b} to
 * be defined. Load reports on responses count as probe replies. The local node is always in the
 * pool if it holds the model.
 *
 * <p>Parameters: {@code quantile} (0 to 1, default 0.84); {@code probes} (1 to 16, default 3);
 * {@code max_age_ms} (1 to 60,000, default 1,000).
 *
 * <p>State: a pool and 128 counts per model. Thread-safe.
 */
public final class Prequal implements Router {
  private static final String NAME = "prequal";
  private static final int MIN_POOL = 2;
  private static final double QUANTILE = 0.84;
  private static final int PROBES = 3;
  private static final int MAX_PROBES = 16;
  private static final int MAX_AGE_MILLIS = 1_000;
  private static final int LONGEST_AGE_MILLIS = 60_000;
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private final double quantile;
  private final int probes;
  private final int maxAgeMillis;
  private final PerModelState<LoadReports> models;

  /** The recent load reports for one model. */
  private static final class LoadReports {
    final ProbePool pool;
    final RecentCounts counts = new RecentCounts();
    private boolean worstIsNext;

    LoadReports(long maxAgeNanos) {
      pool = new ProbePool(maxAgeNanos);
    }

    synchronized void removeOne(double quantile) {
      if (worstIsNext) {
        pool.removeWorst(counts.quantile(quantile));
      } else {
        pool.removeOldest();
      }
      worstIsNext = !worstIsNext;
    }
  }

  /** A candidate and its load report. */
  private record Option(NodeView node, Entry entry) {}

  /** Creates the router with the paper's parameters. */
  public Prequal() {
    this(QUANTILE, PROBES, MAX_AGE_MILLIS);
  }

  private Prequal(double quantile, int probes, int maxAgeMillis) {
    this.quantile = quantile;
    this.probes = probes;
    this.maxAgeMillis = maxAgeMillis;
    this.models = new PerModelState<>(() -> new LoadReports(maxAgeMillis * NANOS_PER_MILLI));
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
        parameters ->
            new Prequal(
                parameters.number("quantile", quantile, 0, 1),
                parameters.integer("probes", probes, 1, MAX_PROBES),
                parameters.integer("max_age_ms", maxAgeMillis, 1, LONGEST_AGE_MILLIS)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    if (candidates.isEmpty()) {
      return candidates.refuse();
    }
    LoadReports reports = models.of(request.model());
    List<Option> options = options(candidates, reports.pool);
    RouteDecision decision =
        options.size() < Math.min(MIN_POOL, candidates.bound())
            ? candidates.draw(random).map(candidates::choose).orElseGet(candidates::refuse)
            : choose(candidates, options, reports.counts.quantile(quantile));
    return decision.action() instanceof Action.Refuse
        ? decision
        : decision.asking(toProbe(candidates, random));
  }

  private List<Option> options(Candidates candidates, ProbePool pool) {
    long now = candidates.view().nowNanos();
    NodeId self = candidates.view().self();
    List<Option> options = new ArrayList<>(ProbePool.CAPACITY + 1);
    candidates
        .here()
        .ifPresent(node -> options.add(new Option(node, new Entry(self, node.load(), now, 0))));
    double reuse = reuse(candidates.bound());
    for (Entry entry : pool.fresh(now)) {
      if (entry.uses() < limit(entry, reuse) && !entry.node().equals(self)) {
        candidates.of(entry.node()).ifPresent(node -> options.add(new Option(node, entry)));
      }
    }
    return options;
  }

  /** Returns the number of requests for which a reply may be used. */
  private double reuse(int holders) {
    double asked = (1 - (double) ProbePool.CAPACITY / holders) * probes;
    return asked <= 1 ? Double.POSITIVE_INFINITY : Math.max(1, 2 / (asked - 1));
  }

  /** Rounds the reuse limit pseudo-randomly, with a stable result for each reply. */
  private static double limit(Entry entry, double reuse) {
    double whole = StrictMath.floor(reuse);
    long hash = (entry.node().prefix() ^ entry.heardNanos()) * 0x9e3779b97f4a7c15L;
    return whole + ((hash >>> 11) * 0x1p-53 < reuse - whole ? 1 : 0);
  }

  private static RouteDecision choose(Candidates candidates, List<Option> options, int hotAbove) {
    Option best = options.get(0);
    for (Option option : options) {
      if (beats(option.entry(), best.entry(), hotAbove)) {
        best = option;
      }
    }
    List<Considered> others = new ArrayList<>(options.size());
    long bytes = candidates.request().bytes();
    for (Option option : options) {
      NodeView node = option.node();
      if (!node.id().equals(best.node().id())) {
        boolean hot = option.entry().load().inFlight() > hotAbove;
        others.add(new Considered(node.id(), node.estimate(bytes), hot ? "hot" : "slower"));
      }
    }
    return candidates.choose(best.node(), others);
  }

  private static boolean beats(Entry one, Entry other, int hotAbove) {
    int inFlight = one.load().inFlight();
    int otherInFlight = other.load().inFlight();
    if (inFlight > hotAbove || otherInFlight > hotAbove) {
      return inFlight < otherInFlight;
    }
    return one.latencyNanos() < other.latencyNanos();
  }

  private List<NodeId> toProbe(Candidates candidates, RandomGenerator random) {
    List<NodeId> ids = new ArrayList<>(probes);
    for (NodeView node : candidates.draw(probes, random)) {
      if (!node.id().equals(candidates.view().self())) {
        ids.add(node.id());
      }
    }
    return ids;
  }

  @Override
  public void onSent(long nowNanos, Request request, RouteDecision decision) {
    if (decision.action() instanceof Action.Forward forward) {
      LoadReports reports = models.of(request.model());
      reports.pool.use(forward.holder());
      reports.removeOne(quantile);
    }
  }

  @Override
  public void onOutcome(long nowNanos, Request request, Outcome outcome) {
    Failure.Kind failure = outcome.failure();
    if (failure != null && failure.wasUnheard()) {
      models.of(request.model()).pool.remove(outcome.holder());
    }
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    LoadReports reports = models.of(model);
    reports.pool.add(nowNanos, node, load);
    reports.counts.add(load.inFlight());
  }
}
