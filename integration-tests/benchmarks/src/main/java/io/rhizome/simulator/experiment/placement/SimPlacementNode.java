// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.placement.SimModels;
import io.rhizome.simulator.placement.SimPlacementDriver;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A node of the placement experiments. */
final class SimPlacementNode implements SimPlacementDriver.Host {
  final SimNode gossip;
  final String region;
  final SimModels models;

  private final SimPlacementMesh mesh;
  final SimPlacementDriver driver;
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
            SimModels.CORES,
            memorySlots * SimModels.PROFILE.memoryBytes(),
            model -> SimModels.COSTS,
            held -> {
              if (gossip.isRunning()) {
                gossip.publish(new NodeState(state.mesh(), state.api(), labels, held));
              }
            });
    driver = new SimPlacementDriver(mesh.simulation, this, models, mesh.policy);
    driver.start(Duration.ofMillis(mesh.random.nextInt(1_000)));
  }

  /** Stops placement on this node. Gossip keeps running. */
  void hang() {
    hung = true;
  }

  void countEntry(String model) {
    driver.countEntry(model);
  }

  void countRun(String model, long nanos) {
    driver.countRun(model, nanos);
  }

  @Override
  public boolean isPlacing() {
    return gossip.isRunning() && !hung;
  }

  @Override
  public void send(NodeId to, Consumer<SimPlacementDriver> arrival) {
    mesh.node(to)
        .filter(peer -> !peer.hung)
        .ifPresent(peer -> mesh.send(this, peer, () -> arrival.accept(peer.driver)));
  }

  @Override
  public double serviceSeconds(String model) {
    return SimTraffic.SERVICE_NANOS / 1e9;
  }

  @Override
  public void move(Move intent, Residency.State state, Consumer<@Nullable String> ended) {
    String model = intent.key().model();
    models.change(
        model,
        state,
        () -> mesh.reachableFrom(this).anyMatch(peer -> peer.models.has(model)),
        error -> {
          ended.accept(error);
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
  public SiteFacts site(String name) {
    return SiteFacts.NONE;
  }
}
