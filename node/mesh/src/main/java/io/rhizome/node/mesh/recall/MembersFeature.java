// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.SightingServiceGrpc;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Presence;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.mesh.members.SightingsFile;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Remembers absent members through restarts, and shares that memory with peers. */
public final class MembersFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  private final KnownMembers members;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Sightings sightings;
  private final SightingsFile file;
  private final SightingInquiry inquiry;

  /** Creates the feature. The sightings have been restored from {@code file}. */
  public MembersFeature(
      NodeId self,
      KnownMembers members,
      LinkProfiles links,
      PeerCalls peers,
      SightingsFile file,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.members = members;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.file = file;
    sightings = members.sightings();
    inquiry =
        new SightingInquiry(
            self,
            members,
            peer -> links.to(peer).isMetered(),
            (peer, request) ->
                peers.call(
                    peer,
                    SightingServiceGrpc.getRecallMethod(),
                    request,
                    PeerCalls.within(CALL_TIMEOUT)));
    inquiry.skip(peer -> {
      String site = links.traffic().siteOf(peer);
      return links.prices().isLeaf(site) && !site.equals(links.traffic().site());
    });
    shutdown.add(() -> file.save(sightings.current().values(), runtime.wallMillis()));
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new SightingService(sightings)));
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    for (Presence status : Presence.values()) {
      Gauge.builder("rhizome.members", () -> members.count(status))
          .description("Enrolled nodes as this node sees them, itself included, by status")
          .tags("status", status.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
  }

  @Override
  public List<Problem> problems() {
    return AbsenceProblems.of(members.all());
  }

  @Override
  public void start() {
    shutdown.add(runtime.every(PERIOD, this::tick));
  }

  private void tick() {
    sightings.tick();
    inquiry.tick(runtime.nanos());
    file.saveIfDue(sightings.current().values(), runtime.wallMillis());
  }
}
