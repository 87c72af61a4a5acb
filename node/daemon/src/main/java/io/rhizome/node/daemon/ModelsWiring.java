// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.daemon.upgrade.UpgradeFeature;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.bundles.BundlesFeature;
import io.rhizome.node.models.conflicts.ConflictsFeature;
import io.rhizome.node.models.decisions.exchange.DecisionsFeature;
import io.rhizome.node.models.decisions.exchange.VersionsFeature;
import io.rhizome.node.models.placement.PlacementFacts;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.models.rollout.RolloutFeature;
import io.rhizome.node.models.signatures.SignatureRepair;
import io.rhizome.node.models.signatures.SignaturesFeature;
import io.rhizome.node.models.transfer.ModelsFeature;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.policy.sites.SitesFeature;
import java.io.IOException;

/** Wires the features that move models between nodes and choose their versions. */
final class ModelsWiring {
  final ModelsFeature transfer;
  final DecisionsFeature decisions;
  final ConflictsFeature conflicts;
  final VectorsFeature vectors;
  final PlacementFeature placement;
  final VersionsFeature versions;
  final RolloutFeature rollout;
  final SignaturesFeature signatures;

  private final ClusterWiring cluster;
  private final PolicyWiring policy;
  private final Models models;

  ModelsWiring(
      ClusterWiring cluster, PolicyWiring policy, ServingWiring requests, SitesFeature sites)
      throws IOException {
    this.cluster = cluster;
    this.policy = policy;
    models = requests.local.models();
    transfer =
        new ModelsFeature(
            cluster.id,
            models,
            cluster.enrolled,
            policy.routing,
            policy.access,
            sites.accounts(),
            cluster.loops,
            cluster.blocking);
    decisions =
        new DecisionsFeature(
            cluster.id,
            cluster.decisions,
            cluster.membership,
            cluster.members,
            cluster.enrolled,
            cluster.peers,
            cluster.links,
            cluster.runtime,
            cluster.shutdown);
    conflicts =
        new ConflictsFeature(
            models, cluster.membership, cluster.members, cluster.runtime, cluster.shutdown);
    vectors =
        new VectorsFeature(
            models,
            requests.manifests,
            requests.names,
            cluster.decisions,
            cluster.membership,
            cluster.enrolled,
            policy.store,
            requests.local.executor(),
            cluster.runtime,
            cluster.shutdown);
    placement = placement(requests, sites);
    versions =
        new VersionsFeature(
            cluster.self,
            cluster.decisions,
            models,
            requests.names,
            placement,
            vectors,
            cluster.membership,
            cluster.members,
            cluster.links,
            cluster.runtime,
            cluster.shutdown);
    rollout =
        new RolloutFeature(
            placement,
            models,
            requests.names,
            cluster.state,
            cluster.membership,
            cluster.members,
            cluster.enrolled,
            cluster.peers,
            cluster.links,
            policy.store,
            cluster.events,
            cluster.runtime,
            cluster.shutdown);
    signatures =
        new SignaturesFeature(
            cluster.runtime,
            cluster.shutdown,
            new SignatureRepair(
                models, requests.local.source(), cluster.membership, cluster.enrolled::current));
  }

  private PlacementFeature placement(ServingWiring requests, SitesFeature sites)
      throws IOException {
    PlacementFacts facts =
        new PlacementFacts(
            cluster.membership,
            policy.store,
            policy.routing,
            models,
            requests.local.executor(),
            sites.accounts(),
            sites.inventory(),
            cluster.links,
            cluster.config.executorConfig().workers());
    return new PlacementFeature(
        cluster.self,
        facts,
        models,
        requests.names,
        requests.manifests.missing(),
        new RequestsForPlacement(requests.serving),
        cluster.state,
        cluster.advertisement,
        cluster.membership,
        cluster.members,
        cluster.enrolled,
        cluster.peers,
        policy.store,
        policy.routing,
        cluster.events,
        cluster.runtime,
        cluster.shutdown,
        cluster.blocking);
  }

  /** Creates the feature of bundles, which also carry the release of an upgrade. */
  BundlesFeature bundles(UpgradeFeature upgrade) {
    BundlesFeature bundles =
        new BundlesFeature(
            cluster.identity,
            policy.delivered(),
            upgrade::status,
            vectors,
            cluster.state,
            cluster.advertisement,
            cluster.membership,
            cluster.members,
            cluster.enrolled,
            cluster.peers,
            policy.store,
            policy.revocations,
            policy.routing,
            models,
            cluster.events,
            cluster.runtime,
            cluster.shutdown);
    policy.access.setAgeByBundle(bundles::policyAgeNanos);
    return bundles;
  }
}
