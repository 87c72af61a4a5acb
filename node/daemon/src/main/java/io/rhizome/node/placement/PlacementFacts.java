// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.placement;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.coordinate.RttEstimate;
import io.rhizome.node.engines.EngineResidency;
import io.rhizome.node.executor.LocalExecutor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.resources.Kind;
import io.rhizome.node.serving.Routing;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Supplies placement with the measurements of this node and the facts of sites. Thread-safe. */
public final class PlacementFacts implements PlacementView {
  private final Supplier<MembershipView> membership;
  private final PolicyStore store;
  private final Routing routing;
  private final Models models;
  private final LocalExecutor executor;
  private final int workers;

  /** Creates the facts of a node that runs so many requests at once. */
  public PlacementFacts(
      Supplier<MembershipView> membership,
      PolicyStore store,
      Routing routing,
      Models models,
      LocalExecutor executor,
      int workers) {
    this.membership = membership;
    this.store = store;
    this.routing = routing;
    this.models = models;
    this.executor = executor;
    this.workers = workers;
  }

  /** Measures the resources of this node. Reads a few small system files. */
  NodeResources resources(long evictableBytes) {
    long freeGpuBytes = executor.gpus().stream().mapToLong(Gpu::freeBytes).max().orElse(0);
    return new NodeResources(
        workers,
        executor.freeMemory(Device.CPU),
        evictableBytes,
        freeGpuBytes,
        models.freeDiskBytes(),
        models.freeSlots(),
        executor.engines(),
        0,
        0);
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
    return store.snapshot().list(Kind.SITE.text()).values().stream()
        .filter(site -> site.key().name().equals(name))
        .findFirst()
        .map(site -> site(PlacementDocuments.json(site.body())))
        .orElse(SiteFacts.NONE);
  }

  private static SiteFacts site(JsonNode spec) {
    Map<String, SiteFacts.Link> links = new TreeMap<>();
    for (JsonNode link : spec.path("links")) {
      links.put(
          link.path("to").asText(),
          new SiteFacts.Link(link.path("pricePerGb").asDouble(0), Long.MAX_VALUE, false));
    }
    return new SiteFacts(
        0, spec.path("powerBudgetWatts").asDouble(Double.POSITIVE_INFINITY), links);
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
  public boolean hasFiles(Residency advertised) {
    return !EngineResidency.isEngineModel(advertised);
  }
}
