// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.mesh.v1.SightingServiceGrpc;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.Presence;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.mesh.members.SightingsFile;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Remembers absent members through restarts, and shares that memory with peers. */
public final class MembersFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  private final MembersContext node;
  private final Sightings sightings;
  private final SightingsFile file;
  private final SightingInquiry inquiry;

  /** Creates the feature. The sightings have been restored from {@code file}. */
  public MembersFeature(MembersContext node, SightingsFile file) {
    this.node = node;
    this.file = file;
    sightings = node.members().sightings();
    inquiry =
        new SightingInquiry(
            node.id(),
            node.members(),
            peer -> node.links().to(peer).isMetered(),
            (peer, request) ->
                node.peers()
                    .call(
                        peer,
                        SightingServiceGrpc.getRecallMethod(),
                        request,
                        PeerCalls.within(CALL_TIMEOUT)));
    inquiry.skip(
        peer -> {
          String site = node.links().traffic().siteOf(peer);
          return node.links().prices().isLeaf(site) && !site.equals(node.links().traffic().site());
        });
    node.shutdown().add(() -> file.save(sightings.current().values(), node.runtime().wallMillis()));
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new SightingService(sightings)));
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    for (Presence status : Presence.values()) {
      Gauge.builder("rhizome.members", () -> node.members().count(status))
          .description("Enrolled nodes as this node sees them, itself included, by status")
          .tags("status", status.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
  }

  @Override
  public List<Problem> problems() {
    return AbsenceProblems.of(node.members().all());
  }

  @Override
  public void start() {
    node.every(PERIOD, this::tick);
  }

  private void tick() {
    sightings.tick();
    inquiry.tick(node.runtime().nanos());
    file.saveIfDue(sightings.current().values(), node.runtime().wallMillis());
  }
}
