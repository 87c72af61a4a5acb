// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.placement;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.coordinate.RttEstimate;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.MovingRates;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.scheduler.placement.protocol.IntentRunner;
import io.rhizome.scheduler.placement.protocol.PlacementAgent;
import io.rhizome.scheduler.placement.protocol.PlacementTiming;
import io.rhizome.scheduler.placement.protocol.ShardOwner;
import io.rhizome.simulator.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The simulator's driver of {@link PlacementAgent} and {@link ShardOwner} on one node. */
public final class SimPlacementDriver implements IntentRunner.Host {
  private final Simulation simulation;
  private final Host host;
  private final SimModels models;
  private final IntentRunner runner = new IntentRunner(this);
  private final PlacementAgent agent;
  private final ShardOwner owner;
  private final MovingRates demand;
  private final MovingRates busy;
  private final Map<VersionKey, Double> entered = new LinkedHashMap<>();
  private final Map<VersionKey, Double> ranSeconds = new LinkedHashMap<>();

  /** The node that a driver runs on. */
  public interface Host extends PlacementView {
    /** Returns false once the rounds must stop for good. */
    boolean isPlacing();

    /** Delivers a message to the driver of a node later, or never. */
    void send(NodeId to, Consumer<SimPlacementDriver> arrival);

    /** Returns the mean run time of a model on this node. */
    double serviceSeconds(String model);

    /** Brings a copy into a state, and then reports the error, or null. */
    void move(Move intent, Residency.State state, Consumer<@Nullable String> ended);

    @Override
    default boolean hasFiles(Residency advertised) {
      return true;
    }

    @Override
    default long rttNanos(NodeId one, NodeId other) {
      return membership().estimate(one, other).map(RttEstimate::rttNanos).orElse(-1L);
    }
  }

  /** Creates a driver that does nothing until it is started. */
  public SimPlacementDriver(
      Simulation simulation, Host host, SimModels models, PlacementPolicy policy) {
    this.simulation = simulation;
    this.host = host;
    this.models = models;
    demand = new MovingRates(simulation.nowNanos());
    busy = new MovingRates(simulation.nowNanos());
    agent = new PlacementAgent(host, policy, this::report, runner);
    owner = new ShardOwner(host, policy);
  }

  /** Schedules the first round. */
  public void start(Duration delay) {
    simulation.after(delay, this::runRound);
  }

  /** Counts a request that a client sent to this node. */
  public void countEntry(String model) {
    entered.merge(new VersionKey(model, 0), 1.0, Double::sum);
  }

  /** Counts the time for which a request kept a core of this node busy. */
  public void countRun(String model, long nanos) {
    ranSeconds.merge(new VersionKey(model, 1), nanos / 1e9, Double::sum);
  }

  /** Notes that a download has advanced, so that its intent does not expire. */
  public void onProgress() {
    runner.onProgress();
  }

  private void runRound() {
    if (!host.isPlacing()) {
      return;
    }
    long now = simulation.nowNanos();
    MembershipView members = host.membership();
    demand.update(now, entered);
    busy.update(now, ranSeconds);
    entered.clear();
    ranSeconds.clear();
    for (NodeId wanted : owner.onRound(now)) {
      host.send(wanted, there -> there.agent.onReportWanted(members.self()));
    }
    agent.onRound(now);
    simulation.after(Duration.ofNanos(PlacementTiming.roundNanos(members)), this::runRound);
  }

  private void report(PlacementAgent.Call call) {
    NodeId self = host.membership().self();
    host.send(call.owner(), there -> there.answer(self, call));
  }

  private void answer(NodeId from, PlacementAgent.Call call) {
    ShardOwner.Answer answer =
        owner.onReport(simulation.nowNanos(), from, call.shards(), call.report(), call.term());
    host.send(from, there -> there.agent.onAnswer(simulation.nowNanos(), call, answer));
  }

  @Override
  public NodeReport measure() {
    List<Replica> replicas = new ArrayList<>();
    for (Residency held : models.resident()) {
      VersionKey key = new VersionKey(held.model(), held.version());
      double cores = busy.perSecond().getOrDefault(key, 0.0);
      replicas.add(
          new Replica(
              key,
              Replica.State.of(held.state()),
              models.isPinned(held.model()),
              models.profile(held.model()),
              cores > 0 ? host.serviceSeconds(held.model()) : 0,
              cores,
              ""));
    }
    return NodeReport.of(models.resources(), false, replicas, demand.perSecond());
  }

  @Override
  public void begin(Move intent) {
    Residency.State state =
        switch (intent.action()) {
          case LOAD -> Residency.State.READY;
          case STORE -> Residency.State.EVICTED;
          case FETCH, UNLOAD -> Residency.State.STORED;
        };
    host.move(intent, state, error -> runner.onEnded(intent, error));
  }
}
