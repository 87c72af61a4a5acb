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
 * Picks the holder with the lowest score, which is cubic in queue length (L. Suresh et al., "C3:
 * Cutting Tail Latency in Cloud Data Stores via Adaptive Replica Selection", NSDI 2015, section
 * 3.1). Admission control on the receiver replaces the paper's rate control.
 *
 * <p><b>Goals.</b> Fast nodes get more requests but no long queues. A node three times slower is
 * preferred to one with a long queue.
 *
 * <p><b>Algorithm.</b> Keeps moving averages, with weight {@code alpha} for the newest sample, of
 * the measured response time {@code R}, the reported service time {@code S} and the reported
 * requests in flight {@code q}. The score is {@code R - S + (1 + clients * outstanding + q)^3 * S},
 * which assumes that every client has as many requests outstanding as this node. Missing averages
 * are estimated from load and distance. Samples at most {@value #MAX_SAMPLED} holders.
 *
 * <p>Parameters: {@code clients}, the number of sending nodes (1 to 10,000, default 1); {@code
 * alpha} (0.01 to 1, default 0.9).
 *
 * <p>State: three averages per holder and model. Thread-safe.
 */
public final class C3 implements Router {
  private static final String NAME = "c3";
  private static final int MAX_SAMPLED = 16;
  private static final int MAX_CLIENTS = 10_000;
  private static final double ALPHA = 0.9;
  private static final double MIN_ALPHA = 0.01;

  private final int clients;
  private final double alpha;
  private final PerHolderState<Averages> averages = new PerHolderState<>(Averages.NONE);

  /** A holder's moving averages; negative if there is no sample. */
  private record Averages(double responseNanos, double serviceNanos, double inFlight) {
    static final Averages NONE = new Averages(-1, -1, -1);

    Averages withResponse(double nanos, double alpha) {
      return new Averages(moved(responseNanos, nanos, alpha), serviceNanos, inFlight);
    }

    Averages withLoad(Load load, double alpha) {
      return new Averages(
          responseNanos,
          moved(serviceNanos, (double) load.serviceNanos(), alpha),
          moved(inFlight, load.inFlight(), alpha));
    }

    private static double moved(double average, double newest, double alpha) {
      return average < 0 ? newest : alpha * newest + (1 - alpha) * average;
    }
  }

  /** Creates the router with default parameters. */
  public C3() {
    this(1, ALPHA);
  }

  private C3(int clients, double alpha) {
    this.clients = clients;
    this.alpha = alpha;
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
            new C3(
                parameters.integer("clients", clients, 1, MAX_CLIENTS),
                parameters.number("alpha", alpha, MIN_ALPHA, 1)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    return LeastCost.of(
        candidates,
        candidates.draw(MAX_SAMPLED, random),
        node -> score(request, node, view.self()),
        "higher score",
        random);
  }

  private double score(Request request, NodeView node, NodeId self) {
    Averages known = averages.of(request.model(), node.id());
    Load load = node.load();
    boolean here = node.id().equals(self);
    double service = here || known.serviceNanos() < 0 ? load.serviceNanos() : known.serviceNanos();
    double response =
        known.responseNanos() < 0
            ? node.estimate(request.bytes()).totalNanos()
            : known.responseNanos();
    double inFlight = here || known.inFlight() < 0 ? load.inFlight() : known.inFlight();
    double outstanding = here ? 0 : node.outstanding();
    double queue = 1 + clients * outstanding + inFlight;
    return response - service + queue * queue * queue * service;
  }

  @Override
  public void onOutcome(long nowNanos, Request request, Outcome outcome) {
    Failure.Kind failure = outcome.failure();
    // Rejections are fast. Counting them as response times would attract more requests.
    if (!outcome.cold() && (failure == null || failure.mayHaveRun())) {
      averages.update(
          request.model(),
          outcome.holder(),
          known -> known.withResponse((double) outcome.elapsedNanos(), alpha));
    }
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    averages.update(model, node, known -> known.withLoad(load, alpha));
  }
}
