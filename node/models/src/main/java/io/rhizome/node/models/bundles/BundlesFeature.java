// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.quorum.DeliveredPolicy;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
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
      Identity identity,
      DeliveredPolicy policy,
      Supplier<CompletableFuture<UpgradeStatus>> upgrade,
      VectorsFeature vectors,
      StateDirectory state,
      NodeAdvertisement advertisement,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      PolicyStore store,
      Revocations revocations,
      PolicyRouting routing,
      Models models,
      EventSink events,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    // A bundle may hold a thread for an hour, which the shared pool cannot spare.
    threads = runtime.blockingPool(shutdown, "rhizome-bundles");
    OwnSite site = new OwnSite(identity.nodeId(), enrolled, members);
    BundleOpener opener = new BundleOpener(identity, enrolled::current, policy);
    BundleLoads loads = new BundleLoads(site, store, routing, models, runtime::nanos);
    bundles =
        shutdown.add(
            new SiteBundles(
                site,
                opener,
                policy,
                loads,
                state,
                advertisement,
                membership,
                peers,
                store,
                revocations,
                routing,
                runtime));
    service =
        new BundleService(
            opener,
            vectors,
            (request, ended) ->
                new BundleExport(
                    store,
                    revocations,
                    members,
                    routing,
                    models,
                    runtime,
                    policy,
                    upgrade,
                    request,
                    ended),
            reader -> new BundleImport(store, revocations, models, events, opener, bundles, reader),
            runtime::nanos);
  }

  /** The age of the policy that the latest bundle has confirmed. */
  public long policyAgeNanos() {
    return bundles.policyAgeNanos();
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
