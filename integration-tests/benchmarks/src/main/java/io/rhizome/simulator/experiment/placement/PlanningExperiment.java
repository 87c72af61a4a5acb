// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPlan;
import io.rhizome.scheduler.placement.PlacementPlanner;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.placement.SiteNetwork;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.experiment.Meter;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.placement.SimModels;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Measures the time to compute one plan for a large mesh. The planner first places two copies of
 * every model. Then one commit of 64 documents raises the minimum of their models to 3.
 */
final class PlanningExperiment implements SiteNetwork {
  private static final int NODES_PER_SITE = 20;
  private static final int CHANGED_MODELS = 64;
  private static final int MEMORY_SLOTS = 100;

  private final SimPlacementPolicy policy = new SimPlacementPolicy();
  private final Map<NodeId, Map<VersionKey, Replica>> held = new LinkedHashMap<>();

  private PlanningExperiment() {}

  static List<Reading> run(long seed, int nodes, int models, Meter meter) {
    PlanningExperiment experiment = new PlanningExperiment();
    List<String> names = PlacementTrial.modelNames(models);
    experiment.populate(seed, nodes, names);
    return experiment.measure(names.subList(0, CHANGED_MODELS), meter);
  }

  private void populate(long seed, int nodes, List<String> models) {
    List<NodeId> ids =
        IntStream.range(0, nodes).mapToObj(number -> SimNode.idOf("n" + number)).toList();
    for (NodeId id : ids) {
      policy.enrollNode();
      held.put(id, new LinkedHashMap<>());
    }
    Random random = new Random(seed);
    models.forEach(model -> load(ids.get(random.nextInt(nodes)), new VersionKey(model, 1)));
  }

  private List<Reading> measure(List<String> changed, Meter meter) {
    policy.apply(SimPlacementPolicy.ALL_MODELS, 2, 10);
    long began = meter.nanos();
    PlacementPlan first = PlacementPlanner.plan(nodes(), this, policy);
    double firstSeconds = (meter.nanos() - began) / 1e9;
    first.moves().forEach(move -> load(move.node(), move.key()));

    changed.forEach(model -> policy.apply(model, 3, 10));
    began = meter.nanos();
    PlacementPlan plan = PlacementPlanner.plan(nodes(), this, policy);
    double seconds = (meter.nanos() - began) / 1e9;
    int needed =
        (int)
            plan.moves().stream()
                .filter(move -> move.action() == Move.Action.LOAD)
                .map(move -> move.key().model())
                .filter(changed::contains)
                .distinct()
                .count();
    return List.of(
        new Reading("plan_s", seconds),
        new Reading("plan_all_s", firstSeconds),
        new Reading("needless_moves", plan.moves().size() + plan.deferred().size() - needed),
        new Reading("missed_moves", changed.size() - needed));
  }

  private void load(NodeId node, VersionKey key) {
    Objects.requireNonNull(held.get(node))
        .put(key, new Replica(key, Replica.State.READY, false, SimModels.PROFILE, 0.02, 0.02, ""));
  }

  /** Returns the nodes with their copies. Each copy has a demand of one request per second. */
  private List<PlacementNode> nodes() {
    List<PlacementNode> nodes = new ArrayList<>();
    held.forEach((id, replicas) -> {
      Map<VersionKey, Double> demand = new LinkedHashMap<>();
      replicas.keySet().forEach(key -> demand.put(key, 1.0));
      NodeResources resources =
          SimModels.resources(MEMORY_SLOTS - replicas.size(), replicas.size());
      Place place = new Place("eu", "site-" + nodes.size() / NODES_PER_SITE, "", "", 0);
      nodes.add(
          new PlacementNode(
              id,
              Collections.singletonMap("rack", "r" + nodes.size() % 4),
              place,
              true,
              NodeReport.of(resources, false, List.copyOf(replicas.values()), demand)));
    });
    return nodes;
  }

  @Override
  public SiteFacts site(String name) {
    return SiteFacts.NONE;
  }

  @Override
  public long rttNanos(NodeId one, NodeId other) {
    return 20_000_000;
  }
}
