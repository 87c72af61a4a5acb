// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.rollout;

import io.rhizome.node.api.grpc.PublicService;
import io.rhizome.node.feature.Feature;
import io.rhizome.node.feature.FeatureContext;
import io.rhizome.node.mesh.PeerService;
import io.rhizome.node.mesh.RareUpdates;
import io.rhizome.node.placement.PlacementFeature;
import java.util.List;

/** Moves a model from one version to the next, as the Rollout documents of policy ask. */
public final class RolloutFeature implements Feature {
  private final RolloutDriver driver;

  public RolloutFeature(FeatureContext node, PlacementFeature placement) {
    driver =
        node.shutdown()
            .add(
                new RolloutDriver(
                    node.config().data().resolve("rollouts"),
                    new RolloutDriver.Dependencies(
                        node.membership(),
                        () -> node.enrolled().current().nodes().size(),
                        node.models(),
                        placement::obstacleToLoad,
                        node.names(),
                        node.peers(),
                        new RareUpdates(node.links(), System::nanoTime))));
    placement.followVersions(driver::versions);
    driver.watch(node.policy());
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new RolloutPeerService(driver)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(new RolloutService(driver::status), RolloutService.PERMISSIONS));
  }

  @Override
  public void drain() {
    driver.close();
  }
}
