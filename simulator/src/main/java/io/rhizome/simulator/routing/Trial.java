// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import io.rhizome.simulator.data.RunTimes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A mesh, workload and measurement window that can be run with any router.
 *
 * @param setup the mesh
 * @param entryWeights the relative arrival rate at each node
 * @param perSecond the total arrival rate
 * @param repeatable true if requests are idempotent; otherwise none is sent twice, which isolates
 *     the effect of the router
 * @param deadlineNanos the client timeout
 * @param warmUpNanos the time before measuring starts
 * @param countedNanos the measured duration
 * @param keyWeights the relative popularity of each affinity key; empty if requests have none
 * @param replication the servers that may run a request; null for all
 */
public record Trial(
    Setup setup,
    List<Double> entryWeights,
    double perSecond,
    boolean repeatable,
    long deadlineNanos,
    long warmUpNanos,
    long countedNanos,
    RunTimes runTimes,
    List<Double> keyWeights,
    @Nullable Replication replication) {
  private static final long SLACK_NANOS = 1_000_000_000L;
  private static final Request REQUEST =
      Request.entering("m", 0, 1_000).withSize(1_000, Cost.ROW_WORK);

  public Trial {
    entryWeights = List.copyOf(entryWeights);
  }

  /** Creates a trial with exponential service times and without affinity keys or replica groups. */
  public Trial(
      Setup setup,
      List<Double> entryWeights,
      double perSecond,
      boolean repeatable,
      long deadlineNanos,
      long warmUpNanos,
      long countedNanos) {
    this(
        setup,
        entryWeights,
        perSecond,
        repeatable,
        deadlineNanos,
        warmUpNanos,
        countedNanos,
        RunTimes.EXPONENTIAL,
        List.of(),
        null);
  }

  /** Returns the workload. */
  public RequestGenerator.Plan plan() {
    return new RequestGenerator.Plan(
        repeatable ? REQUEST : REQUEST.once(),
        entryWeights,
        now -> perSecond,
        untilNanos(),
        deadlineNanos,
        runTimes,
        keyWeights,
        replication);
  }

  /** Returns the time at which arrivals stop. */
  private long untilNanos() {
    return warmUpNanos + countedNanos;
  }

  /** Returns empty statistics for the measurement window. */
  public RequestStatistics newStatistics() {
    return new RequestStatistics(warmUpNanos, untilNanos());
  }

  /** Runs the trial with a policy. */
  public RequestStatistics run(long seed, RoutingMesh.RouterSource policy) {
    return run(seed, seed, policy, new RequestObserver() {});
  }

  /**
   * Runs the trial with separate seeds and an additional observer.
   *
   * @param demandSeed the seed for the workload
   * @param meshSeed the seed for everything else
   */
  public RequestStatistics run(
      long demandSeed, long meshSeed, RoutingMesh.RouterSource policy, RequestObserver observer) {
    RequestStatistics tally = newStatistics();
    RequestObserver both = new CompositeObserver(tally, observer);
    RoutingMesh mesh = new RoutingMesh(meshSeed, setup, new AccurateKnowledge(setup), policy, both);
    RequestGenerator arrivals = new RequestGenerator(mesh, plan(), demandSeed);
    mesh.queue().runUntil(untilNanos());
    long lastNanos = untilNanos() + deadlineNanos + SLACK_NANOS;
    while (tally.ends() < arrivals.count() && mesh.nowNanos() < lastNanos) {
      mesh.queue().runUntil(mesh.nowNanos() + SLACK_NANOS);
    }
    if (tally.ends() != arrivals.count()) {
      throw new IllegalStateException(
          "%s, seed %d: %d requests arrived, but %d ended; if the nodes cannot keep up with their messages, lower processing or load"
              .formatted(policy, demandSeed, arrivals.count(), tally.ends()));
    }
    return tally;
  }

  private record CompositeObserver(RequestObserver first, RequestObserver second)
      implements RequestObserver {
    @Override
    public void onEntered(ClientRequest call) {
      first.onEntered(call);
      second.onEntered(call);
    }

    @Override
    public void onProbe(long nowNanos) {
      first.onProbe(nowNanos);
      second.onProbe(nowNanos);
    }

    @Override
    public void onOffered(long nowNanos, int present, int nodes) {
      first.onOffered(nowNanos, present, nodes);
      second.onOffered(nowNanos, present, nodes);
    }

    @Override
    public void onPayload(int node, Request request) {
      first.onPayload(node, request);
      second.onPayload(node, request);
    }

    @Override
    public void onRun(int node, Request request, long number) {
      first.onRun(node, request, number);
      second.onRun(node, request, number);
    }

    @Override
    public void onLoad(int node) {
      first.onLoad(node);
      second.onLoad(node);
    }

    @Override
    public void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {
      first.onEnded(nowNanos, call, failure);
      second.onEnded(nowNanos, call, failure);
    }
  }
}
