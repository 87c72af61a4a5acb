// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.node.models.Models;
import io.rhizome.node.placement.LivePlacementPolicy;
import io.rhizome.node.placement.LocalReplicas;
import io.rhizome.node.placement.PlacementControl;
import io.rhizome.node.placement.PlacementDriver;
import io.rhizome.node.placement.PlacementFacts;
import io.rhizome.node.rollout.RolloutDriver;
import io.rhizome.scheduler.placement.Obstacle;
import java.util.Optional;

/** Wires placement and rollouts to policy, models and serving. */
final class PlacementWiring {
  final PlacementDriver driver;
  final PlacementControl control;
  final RolloutDriver rollouts;
  private final LocalReplicas replicas;

  PlacementWiring(ClusterWiring cluster, PolicyWiring policy, ServingWiring requests) {
    Models models = requests.local.models();
    PlacementFacts facts =
        new PlacementFacts(
            cluster.membership,
            policy.store(),
            requests.routing,
            models,
            requests.local.executor(),
            requests.sites.accounts(),
            requests.sites.inventory(),
            ServingWiring.executorConfig(cluster.config).workers());
    rollouts =
        cluster.shutdown.add(
            new RolloutDriver(
                cluster.config.data().resolve("rollouts"),
                new RolloutDriver.Ports(
                    cluster.membership,
                    () -> cluster.admitted.current().nodes().size(),
                    models,
                    this::obstacleToLoad,
                    requests.names,
                    cluster.peers)));
    LivePlacementPolicy rules =
        new LivePlacementPolicy(policy.store(), requests.routing, facts, rollouts::versions);
    replicas =
        new LocalReplicas(
            models, requests.serving, facts, rules, cluster.config.data().resolve("drained"));
    driver = cluster.shutdown.add(new PlacementDriver(facts, rules, replicas, cluster.peers));
    control = new PlacementControl(driver, rules, replicas, facts);
    models.setLoadRules(rules::loadRules);
    rules.watch(driver::onPolicyChange);
    rollouts.watch(policy.store());
  }

  private Optional<Obstacle> obstacleToLoad(String model) {
    return replicas.obstacleToLoad(model);
  }
}
