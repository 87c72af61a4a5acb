// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.coordinate.RttEstimate;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.transport.DutyRanks;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.loading.StoreSpace;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.node.policy.sites.LocalInventory;
import io.rhizome.node.policy.sites.SiteAccounts;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.util.function.Supplier;

/** Supplies placement with the measurements of this node and the facts of sites. Thread-safe. */
public final class PlacementFacts implements PlacementView {
  private final Supplier<MembershipView> membership;
  private final PolicyStore store;
  private final Routing routing;
  private final Models models;
  private final LocalExecutor executor;
  private final SiteAccounts sites;
  private final LocalInventory inventory;
  private final LinkProfiles links;
  private final DutyRanks duties;
  private final int workers;

  /** Creates the facts of a node that runs so many requests at once. */
  public PlacementFacts(
      Supplier<MembershipView> membership,
      PolicyStore store,
      Routing routing,
      Models models,
      LocalExecutor executor,
      SiteAccounts sites,
      LocalInventory inventory,
      LinkProfiles links,
      int workers) {
    this.membership = membership;
    this.store = store;
    this.routing = routing;
    this.models = models;
    this.executor = executor;
    this.sites = sites;
    this.inventory = inventory;
    this.links = links;
    duties = new DutyRanks(links, membership);
    this.workers = workers;
  }

  /** Measures the resources of this node. Reads a few small system files. */
  NodeResources resources(long evictableBytes) {
    StoreSpace.Room room = models.room().available();
    return new NodeResources(
        workers,
        executor.freeMemory(Device.CPU),
        evictableBytes,
        executor.freeGpuBytes(),
        room.bytes(),
        room.slots(),
        executor.backends(),
        inventory.watts(),
        inventory.wattsPerCore());
  }

  /** The needs of a stored model that a trusted key has signed. */
  ModelProfile profile(Digest id, Manifest manifest) {
    long fileBytes = manifest.files().stream().mapToLong(Manifest.File::bytes).sum();
    return new ModelProfile(
        manifest.engine(),
        fileBytes,
        executor.neededMemory(id, manifest, executor.device(id)),
        true);
  }

  long policyVersion() {
    return store.snapshot().version();
  }

  @Override
  public SiteFacts site(String name) {
    return sites.facts(name);
  }

  @Override
  public long rttNanos(NodeId one, NodeId other) {
    return membership().estimate(one, other).map(RttEstimate::rttNanos).orElse(-1L);
  }

  @Override
  public MembershipView membership() {
    return membership.get();
  }

  @Override
  public Place place(Member member) {
    return routing.place(member, member);
  }

  @Override
  public boolean isMetered(NodeId peer) {
    return links.to(peer).isMetered();
  }

  @Override
  public int dutyRank(NodeId node) {
    return duties.of(node);
  }

  /** See {@link DutyRanks#isOutOfSight}. */
  boolean isOutOfSight(NodeId node) {
    return duties.isOutOfSight(node);
  }

  @Override
  public boolean hasFiles(Residency advertised) {
    return !EngineResidency.isEngineModel(advertised);
  }
}
