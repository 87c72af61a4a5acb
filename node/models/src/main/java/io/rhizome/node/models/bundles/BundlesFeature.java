// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.policy.quorum.DeliveredPolicy;
import io.rhizome.v1.UpgradeStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Writes bundles for operators, takes them in from anyone, and spreads them within the site. */
public final class BundlesFeature implements Feature {
  private final SiteBundles bundles;
  private final BundleService service;
  private final Executor threads;

  /**
   * Creates the feature. It must start after the models.
   *
   * @param identity opens the bundles that are written for this node
   * @param upgrade tells which nodes have yet to switch to the release that policy names
   */
  public BundlesFeature(
      BundlesContext node,
      Identity identity,
      DeliveredPolicy policy,
      Supplier<CompletableFuture<UpgradeStatus>> upgrade,
      VectorsFeature vectors) {
    // A bundle may hold a thread for an hour, which the shared pool cannot spare.
    threads = node.runtime().blockingPool(node.shutdown(), "rhizome-bundles");
    OwnSite site = new OwnSite(node.id(), node.enrolled(), node.members());
    BundleOpener opener = new BundleOpener(identity, node.enrolled()::current, policy);
    bundles = node.shutdown().add(new SiteBundles(node, site, opener, policy));
    service = new BundleService(node, policy, opener, bundles, upgrade, vectors);
    node.access().setAgeByBundle(bundles::policyAgeNanos);
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(service, BundleService.PERMISSIONS).blockingOn(threads));
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new BundlePeerService(bundles)).blockingOn(threads));
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    bundles.addMetrics(registry);
  }

  @Override
  public List<Problem> problems() {
    return bundles.problems();
  }

  @Override
  public void start() {
    bundles.start();
  }

  @Override
  public void drain() {
    service.drain();
    bundles.close();
  }
}
