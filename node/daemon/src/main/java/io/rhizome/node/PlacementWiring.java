// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.node.models.Models;
import io.rhizome.node.placement.LivePlacementPolicy;
import io.rhizome.node.placement.LocalReplicas;
import io.rhizome.node.placement.PlacementControl;
import io.rhizome.node.placement.PlacementDriver;
import io.rhizome.node.placement.PlacementFacts;
import java.util.OptionalLong;

/** Wires placement to policy, models and serving. */
final class PlacementWiring {
  final PlacementDriver driver;
  final PlacementControl control;

  PlacementWiring(ClusterWiring cluster, PolicyWiring policy, ServingWiring requests) {
    Models models = requests.local.models();
    PlacementFacts facts =
        new PlacementFacts(
            cluster.membership,
            policy.store(),
            requests.routing,
            models,
            requests.local.executor(),
            ServingWiring.executorConfig(cluster.config).workers());
    LivePlacementPolicy rules =
        new LivePlacementPolicy(
            policy.store(), requests.routing, facts, model -> OptionalLong.empty());
    LocalReplicas replicas =
        new LocalReplicas(
            models, requests.serving, facts, rules, cluster.config.data().resolve("drained"));
    driver = cluster.shutdown.add(new PlacementDriver(facts, rules, replicas, cluster.channels));
    control = new PlacementControl(driver, rules, replicas, facts);
    models.setLoadRules(rules::loadRules);
    rules.watch(driver::onPolicyChange);
  }
}
