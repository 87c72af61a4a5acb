// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.placement;

import io.rhizome.node.api.NamedModels;
import io.rhizome.node.api.grpc.PublicService;
import io.rhizome.node.feature.Feature;
import io.rhizome.node.feature.FeatureContext;
import io.rhizome.node.mesh.PeerService;
import io.rhizome.node.sites.SitesFeature;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Loads and unloads models on this node, as the Placement documents of policy ask. */
public final class PlacementFeature implements Feature {
  private final FeatureContext node;
  private final LocalReplicas replicas;
  private final PlacementDriver driver;
  private final PlacementService service;
  private volatile Function<String, Optional<RolloutVersions>> versions = model -> Optional.empty();

  public PlacementFeature(FeatureContext node, SitesFeature sites) {
    this.node = node;
    PlacementFacts facts =
        new PlacementFacts(
            node.membership(),
            node.policy(),
            node.routing(),
            node.models(),
            node.executor(),
            sites.accounts(),
            sites.inventory(),
            node.links(),
            node.workers());
    LivePlacementPolicy rules =
        new LivePlacementPolicy(
            node.policy(), node.routing(), facts, model -> versions.apply(model));
    replicas =
        new LocalReplicas(
            node.models(), node.serving(), facts, rules, node.config().data().resolve("drained"));
    driver = node.shutdown().add(new PlacementDriver(facts, rules, replicas, node.peers()));
    service =
        new PlacementService(
            new PlacementControl(driver, rules, replicas, facts),
            new NamedModels(node.models(), node.names(), node.serving().missing()));
    node.models().setLoadRules(rules::loadRules);
    rules.watch(driver::onPolicyChange);
  }

  /** Sets the source of the two versions between which a model is moving. Call it before start. */
  public void followVersions(Function<String, Optional<RolloutVersions>> source) {
    versions = source;
  }

  /** Returns the reason why this node must not load a model, if there is one. */
  public Optional<Obstacle> obstacleToLoad(String model) {
    return replicas.obstacleToLoad(model);
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new PlacementPeerService(driver)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(service, PlacementService.PERMISSIONS).blockingOn(node.blocking()));
  }

  @Override
  public void start() {
    driver.start();
  }

  @Override
  public void drain() {
    driver.close();
  }
}
