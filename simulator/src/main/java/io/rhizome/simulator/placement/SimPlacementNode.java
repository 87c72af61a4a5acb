// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.placement;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.coordinate.RttEstimate;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.IntentRunner;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.MovingRates;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.PlacementAgent;
import io.rhizome.scheduler.placement.PlacementTiming;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.ShardOwner;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The simulator's driver of {@link PlacementAgent} and {@link ShardOwner} on one node. */
final class SimPlacementNode implements PlacementView, IntentRunner.Host {
  final SimNode gossip;
  final String region;
  final SimModels models;

  private final SimPlacementMesh mesh;
  private final IntentRunner runner = new IntentRunner(this);
  private final PlacementAgent agent;
  private final ShardOwner owner;
  private final MovingRates demand;
  private final MovingRates busy;
  private final Map<VersionKey, Double> entered = new LinkedHashMap<>();
  private final Map<VersionKey, Double> ranSeconds = new LinkedHashMap<>();
  private boolean hung;

  SimPlacementNode(
      SimPlacementMesh mesh, String host, String region, int memorySlots, List<Endpoint> seeds) {
    this.mesh = mesh;
    this.region = region;
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("region", region);
    NodeState state = Simulation.stateOf(host).withLabels(labels);
    gossip = mesh.simulation.start(host, state, seeds);
    models =
        new SimModels(
            mesh.simulation,
            mesh.policy,
            memorySlots,
            held -> {
              if (gossip.isRunning()) {
                gossip.publish(new NodeState(state.mesh(), state.api(), "", labels, held));
              }
            });
    demand = new MovingRates(mesh.nowNanos());
    busy = new MovingRates(mesh.nowNanos());
    agent = new PlacementAgent(this, mesh.policy, this::send, runner);
    owner = new ShardOwner(this, mesh.policy);
    mesh.simulation.after(Duration.ofMillis(mesh.random.nextInt(1_000)), this::runRound);
  }

  /** Stops placement on this node. Gossip keeps running. */
  void hang() {
    hung = true;
  }

  void countEntry(String model) {
    entered.merge(new VersionKey(model, 0), 1.0, Double::sum);
  }

  void countRun(String model, long nanos) {
    ranSeconds.merge(new VersionKey(model, 1), nanos / 1e9, Double::sum);
  }

  private void runRound() {
    if (!gossip.isRunning() || hung) {
      return;
    }
    demand.update(mesh.nowNanos(), entered);
    busy.update(mesh.nowNanos(), ranSeconds);
    entered.clear();
    ranSeconds.clear();
    owner.onRound(mesh.nowNanos());
    agent.onRound(mesh.nowNanos());
    mesh.simulation.after(
        Duration.ofNanos(PlacementTiming.roundNanos(membership())), this::runRound);
  }

  private void send(PlacementAgent.Call call) {
    mesh.node(call.owner())
        .filter(to -> !to.hung)
        .ifPresent(
            to ->
                mesh.send(
                    this,
                    to,
                    () -> {
                      ShardOwner.Answer answer =
                          to.owner.onReport(
                              mesh.nowNanos(), gossip.id(), call.shards(), call.report());
                      mesh.send(to, this, () -> agent.onAnswer(mesh.nowNanos(), call, answer));
                    }));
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
              false,
              SimModels.PROFILE,
              cores > 0 ? SimTraffic.SERVICE_NANOS / 1e9 : 0,
              cores,
              ""));
    }
    return NodeReport.of(models.resources(), false, replicas, demand.perSecond());
  }

  @Override
  public void begin(Move intent) {
    String model = intent.key().model();
    Residency.State state =
        switch (intent.action()) {
          case LOAD -> Residency.State.READY;
          case STORE -> Residency.State.EVICTED;
          case FETCH, UNLOAD -> Residency.State.STORED;
        };
    models.change(
        model,
        state,
        () -> mesh.reachableFrom(this).anyMatch(peer -> peer.models.has(model)),
        error -> {
          runner.onEnded(intent, error);
          if (error == null && gossip.isRunning() && intent.action() != Move.Action.FETCH) {
            mesh.onMoved(this, intent);
          }
        });
  }

  @Override
  public MembershipView membership() {
    return gossip.view();
  }

  @Override
  public Place place(Member member) {
    String name = member.state().labels().getOrDefault("region", "");
    return new Place(name, name, "", "", 0);
  }

  @Override
  public boolean hasFiles(Residency advertised) {
    return true;
  }

  @Override
  public SiteFacts site(String name) {
    return SiteFacts.NONE;
  }

  @Override
  public long rttNanos(NodeId one, NodeId other) {
    return membership().estimate(one, other).map(RttEstimate::rttNanos).orElse(-1L);
  }
}
