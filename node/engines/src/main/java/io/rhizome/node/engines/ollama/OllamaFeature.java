// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.engines.EngineRegistry;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.download.SharedTransfers;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.ports.rest.ClientRoutes;
import io.rhizome.node.serving.ports.rest.RestRoutes;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Lets the models of Ollama travel between peers, and lets clients and operators manage them. */
public final class OllamaFeature implements Feature, ClientRoutes {
  private final PolicyEnrolledMembers enrolled;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Executor blocking;
  private final OllamaExports exports;
  private final OllamaPeers peers;
  private final SharedTransfers transfers;
  private final PeerCopies copies;
  private final Arrivals arrivals;
  private final OllamaModels models;
  private final OllamaPlacement placement;

  public OllamaFeature(
      EngineRegistry engines,
      PlacementFeature placements,
      Models stored,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      MeshChannels channels,
      PolicyRouting routing,
      EventLoops loops,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.enrolled = enrolled;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.blocking = blocking;
    LocalOllamas ollamas = new LocalOllamas(engines::ollamas, runtime);
    transfers = stored.sharedTransfers();
    exports = new OllamaExports(ollamas, transfers);
    peers =
        new OllamaPeers(
            channels.calls(Lane.CONTROL),
            channels.calls(Lane.BULK),
            model -> relay -> routing.checkRelay(model, relay));
    arrivals = shutdown.add(new Arrivals(runtime, stored::trackLoad));
    copies = new PeerCopies(membership, peers, transfers, loops);
    models = new OllamaModels(ollamas, membership, transfers.peers(), copies, arrivals);
    placement =
        new OllamaPlacement(
            membership,
            member -> routing.place(member, member),
            placements::ruleThatNames,
            ollamas,
            models,
            peers);
    // A request reaches one Ollama, but `ollama stop` means all copies.
    engines.onUnloaded(model -> copies.holders(model).forEach(peers::stop));
  }

  public OllamaModels models() {
    return models;
  }

  @Override
  public void start() {
    shutdown.add(
        runtime.every(
            OllamaPlacement.INTERVAL,
            () -> {
              exports.recheck();
              placement.runRound();
            }));
  }

  @Override
  public void drain() {
    var _ = arrivals.stop();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(
        PeerService.of(
                new OllamaPeerService(
                    exports,
                    models,
                    placement::accepts,
                    enrolled,
                    copies,
                    transfers.requestsWait(),
                    runtime::nanos))
            .blockingOn(blocking));
  }

  @Override
  public void addClientRoutes(RestRoutes routes) {
    new OllamaEndpoints(routes, () -> models).add();
  }

  @Override
  public List<Problem> problems() {
    return Stream.concat(exports.problem().stream(), placement.problem().stream()).toList();
  }
}
