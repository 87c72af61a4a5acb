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
import io.rhizome.scheduler.Router;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Samples two holders and picks the lower {@code latency * (outstanding + 1)}, like Finagle's
 * {@code PeakEwma}.
 *
 * <p><b>Goals.</b> Leave a node at once when it becomes slow, and return gradually. Work without
 * load reports.
 *
 * <p><b>Constraints.</b> A node observes only its own requests. A fast failure must not make a
 * holder look fast.
 *
 * <p><b>Algorithm.</b> A sample above the average replaces it. A lower sample has weight {@code 1 -
 * exp(-age / decay)}, where age is the time since the previous sample. Between samples the average
 * decays at the same rate. A failed attempt counts as the maximum of twice the average, the
 * reported queue time and the elapsed time. Cancelled and expired attempts and final errors are
 * ignored. A holder without samples costs zero while no request is outstanding, and otherwise more
 * than any other, so it is tested with a single request. The local node uses its own estimate until
 * it has a sample.
 *
 * <p>Parameter: {@code decay_ms} (1 to 600,000, default 10,000).
 *
 * <p>State: one average per holder and model. Thread-safe.
 */
public final class PeakEwma implements Router {
  private static final String NAME = "peak_ewma";
  private static final int DECAY_MILLIS = 10_000;
  private static final int MAX_DECAY_MILLIS = 600_000;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double UNTRIED = 1e18;

  private final double decayNanos;
  private final PerHolderState<Average> averages = new PerHolderState<>(Average.NONE);

  /** A decaying average whose value was {@code nanos} at time {@code atNanos}. */
  private record Average(double nanos, long atNanos) {
    static final Average NONE = new Average(0, 0);

    double at(long nowNanos, double decayNanos) {
      double age = Math.max(0, nowNanos - atNanos);
      return nanos == 0 ? 0 : nanos * StrictMath.exp(-age / decayNanos);
    }

    Average with(long nowNanos, double sampleNanos, double decayNanos) {
      double kept = at(nowNanos, decayNanos);
      double moved =
          nanos == 0 || sampleNanos >= kept ? sampleNanos : kept + sampleNanos * (1 - kept / nanos);
      return new Average(moved, nowNanos);
    }
  }

  /** Creates the router with a decay time of ten seconds. */
  public PeakEwma() {
    this(DECAY_MILLIS);
  }

  private PeakEwma(int decayMillis) {
    this.decayNanos = decayMillis * NANOS_PER_MILLI;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Router with(SortedMap<String, String> given) {
    int now = (int) (decayNanos / NANOS_PER_MILLI);
    return Parameters.read(
        NAME,
        given,
        parameters -> new PeakEwma(parameters.integer("decay_ms", now, 1, MAX_DECAY_MILLIS)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    return LeastCost.of(
        candidates,
        candidates.draw(2, random),
        node -> cost(request, node, view),
        "costs more",
        random);
  }

  private double cost(Request request, NodeView node, ClusterView view) {
    int outstanding = LeastRequest.outstanding(node, view.self());
    double average = averages.of(request.model(), node.id()).at(view.nowNanos(), decayNanos);
    if (average == 0 && node.id().equals(view.self())) {
      average = node.estimate(request.bytes()).totalNanos();
    }
    return average == 0 && outstanding > 0 ? UNTRIED + outstanding : average * (outstanding + 1.0);
  }

  @Override
  public void onOutcome(long nowNanos, Request request, Outcome outcome) {
    Failure.Kind failure = outcome.failure();
    if (!outcome.cold() && (failure == null || failure.retriable())) {
      NodeId holder = outcome.holder();
      averages.update(
          request.model(),
          holder,
          average -> average.with(nowNanos, sample(nowNanos, outcome, average), decayNanos));
    }
  }

  private double sample(long nowNanos, Outcome outcome, Average average) {
    // Zero is reserved for "no sample".
    double took = Math.max(1, outcome.elapsedNanos());
    if (outcome.failure() == null) {
      return took;
    }
    Load load = outcome.load();
    double queue = load == null ? 0 : (double) load.queueNanos() + load.serviceNanos();
    return Math.max(Math.max(took, queue), 2 * average.at(nowNanos, decayNanos));
  }
}
