// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.overview;

import io.rhizome.node.feature.Feature;
import io.rhizome.node.feature.FeatureContext;
import io.rhizome.node.mesh.PeerService;
import io.rhizome.node.sites.SitesFeature;
import io.rhizome.v1.NodeActivity;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reports this node's activity to peers, and collects theirs for the overview. */
public final class OverviewFeature implements Feature {
  private final FeatureContext node;
  private final ActivityMeter meter;
  private final ActivitySurvey survey;

  public OverviewFeature(FeatureContext node, SitesFeature sites) {
    this.node = node;
    meter =
        new ActivityMeter(
            new ActivitySampler(
                node.status(),
                sites.inventory(),
                node.serving().counters(),
                node.models(),
                node.membership()),
            System::nanoTime);
    survey =
        new ActivitySurvey(
            new ActivityClient(node.peers(), node.loops().current(), node.id(), this::ownReport)
                ::request,
            peer -> node.links().to(peer).isMetered(),
            System::nanoTime);
  }

  private CompletableFuture<NodeActivity> ownReport() {
    return CompletableFuture.supplyAsync(meter::report, node.blocking());
  }

  public ActivitySurvey survey() {
    return survey;
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new ActivityService(meter)).blockingOn(node.blocking()));
  }
}
