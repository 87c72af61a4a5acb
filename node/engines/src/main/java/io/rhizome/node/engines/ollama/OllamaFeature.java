// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.engines.EngineRegistry;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.download.SharedTransfers;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.serving.ports.rest.ClientRoutes;
import io.rhizome.node.serving.ports.rest.RestRoutes;
import java.util.List;
import java.util.stream.Stream;

/** Lets the models of Ollama travel between peers, and lets clients and operators manage them. */
public final class OllamaFeature implements Feature, ClientRoutes {
  private final OllamaContext node;
  private final OllamaExports exports;
  private final OllamaPeers peers;
  private final Arrivals arrivals;
  private final OllamaModels models;
  private final OllamaPlacement placement;

  public OllamaFeature(OllamaContext node, EngineRegistry engines, PlacementFeature placements) {
    this.node = node;
    LocalOllamas ollamas = new LocalOllamas(engines::ollamas, node.runtime());
    SharedTransfers transfers = node.models().sharedTransfers();
    exports = new OllamaExports(ollamas, transfers);
    peers =
        new OllamaPeers(
            node.peers(),
            node.channels().calls(Lane.BULK),
            model -> relay -> node.routing().checkRelay(model, relay));
    arrivals = node.shutdown().add(new Arrivals(node.runtime(), node.models()::trackLoad));
    PeerCopies copies = new PeerCopies(node.membership(), peers, transfers, node.loops());
    models = new OllamaModels(ollamas, node.membership(), transfers.peers(), copies, arrivals);
    placement =
        new OllamaPlacement(
            node.membership(),
            member -> node.routing().place(member, member),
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
    node.every(
        OllamaPlacement.INTERVAL,
        () -> {
          exports.recheck();
          placement.runRound();
        });
  }

  @Override
  public void drain() {
    var unused = arrivals.stop();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(
        PeerService.of(new OllamaPeerService(exports, models, placement::accepts, node.enrolled()))
            .blockingOn(node.blocking()));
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
