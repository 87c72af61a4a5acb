// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.RouterPayload;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's routing state for requests that compete for the same capacity: all requests for its
 * workers, or those for one language model.
 */
final class MeshDomain {
  /** The size of a probe's hashes, and of a load report. */
  private static final int PROBE_BYTES = 40;

  final ModelRunner runner;
  final Peers peers;

  private final MeshNode node;
  private final boolean engine;
  private final @Nullable Router chosen;
  private long membersVersion = -1;

  /** The load that the node reports; null if that is always the current one. */
  private @Nullable Load report;

  MeshDomain(MeshNode node, ModelRunner runner) {
    Supplier<Router> source = node.run.choices.router();
    this.node = node;
    this.runner = runner;
    this.engine = runner instanceof EngineRunner;
    this.chosen = source == null ? null : source.get();
    this.peers =
        new Peers(
            () -> chosen == null ? node.policy.routers(engine) : List.of(chosen),
            runner instanceof WorkerRunner workers ? workers.runTimes : new ModelRunTimes());
    peers.setReportPeriod(node.run.world.scenario().loadAge().toNanos());
  }

  void renewReport() {
    report = runner.load();
  }

  Load reportedLoad(String model) {
    return peers.report(node.nowNanos(), report == null ? runner.load() : report, model);
  }

  Router router(Request request) {
    return chosen == null ? node.policy.router(request, engine) : chosen;
  }

  ClusterView view(Request request) {
    MembershipView members = node.membership();
    if (members.version() != membersVersion) {
      membersVersion = members.version();
      peers.retain(members.members().keySet());
    }
    return node.policy.view(peers, runner::load, request);
  }

  /** Returns the payload that this node's router adds to a load report, or null. */
  @Nullable RouterPayload payload(String model) {
    Router router = router(Request.entering(model, 0, 0));
    return RouterPayload.of(router, node.nowNanos(), model, node.id());
  }

  /** Probes the peers that may have recovered. */
  void tick(String model) {
    peers
        .onTick(node.nowNanos())
        .forEach(peer -> probe(peer, model, Prompt.NONE, (c, l) -> {}, () -> {}));
  }

  /** Probes those of the nodes that were not probed recently. */
  void probeLoad(List<NodeId> nodes, String model) {
    for (NodeId peer : peers.toAsk(node.nowNanos(), nodes)) {
      probe(peer, model, Prompt.NONE, (cached, load) -> {}, () -> {});
    }
  }

  /**
   * Asks a peer for its load and, with a prompt, for its cache. Runs {@code ended} after the
   * answer, or if the peer is down.
   */
  void probe(
      NodeId peer,
      String model,
      Prompt prompt,
      BiConsumer<@Nullable CacheReport, Load> answered,
      Runnable ended) {
    long askedAt = node.nowNanos();
    new MeshCall(
            node,
            peer,
            MeshLinks.Traffic.CONTROL,
            PROBE_BYTES + (long) Integer.BYTES * Prompt.hashCount(prompt.bytes()),
            MeshCall.Listener.of(
                (call, there) ->
                    there.process(
                        () -> {
                          MeshDomain asked = there.domain(model);
                          Load load = asked.reportedLoad(model);
                          RouterPayload payload = model.isEmpty() ? null : asked.payload(model);
                          CacheReport cached =
                              asked.runner instanceof EngineRunner held && !prompt.isEmpty()
                                  ? held.cache.report(prompt)
                                  : null;
                          Forecast forecast =
                              asked.runner instanceof EngineRunner held ? held.forecast() : null;
                          call.reply(
                              PROBE_BYTES,
                              () ->
                                  node.process(
                                      () -> {
                                        if (runner instanceof EngineRunner own) {
                                          own.history.onForecast(node.nowNanos(), peer, forecast);
                                        }
                                        call.end();
                                        peers.onLoad(node.nowNanos(), askedAt, peer, model, load);
                                        if (payload != null) {
                                          peers.onPayload(node.nowNanos(), peer, model, payload);
                                        }
                                        answered.accept(cached, load);
                                        ended.run();
                                      }));
                        }),
                () -> {
                  onFailure(peer, false);
                  ended.run();
                }))
        .start(/* repeatable= */ true);
  }

  void onFailure(NodeId peer, boolean connection) {
    boolean unused = peers.onFailure(node.nowNanos(), peer, connection);
  }
}
