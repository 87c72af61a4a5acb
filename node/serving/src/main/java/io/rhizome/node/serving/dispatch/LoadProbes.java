// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.node.serving.dispatch.view.RouterPayloads;
import io.rhizome.node.serving.dispatch.view.RouterTicks;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptHistory;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes the load of peers and reports unreachable peers to gossip. Thread-safe. */
final class LoadProbes {
  private static final Logger log = LoggerFactory.getLogger(LoadProbes.class);

  private final String model;
  private final Peers peers;
  private final PromptHistory history;
  private final RouterPayloads payloads;
  private final ClusterViewBuilder view;
  private final Forwarder forwarder;
  private final Consumer<NodeId> onUnreachable;
  private final LongSupplier clock;
  private final RouterTicks routerTicks = new RouterTicks();

  /**
   * Creates the probes of one load domain.
   *
   * @param model the domain's engine model; empty for the executor domain
   * @param onUnreachable called, on any thread, with each peer that could not be reached
   */
  LoadProbes(
      String model,
      Peers peers,
      PromptHistory history,
      RouterPayloads payloads,
      ClusterViewBuilder view,
      Forwarder forwarder,
      Consumer<NodeId> onUnreachable,
      LongSupplier clock) {
    this.model = model;
    this.peers = peers;
    this.history = history;
    this.payloads = payloads;
    this.view = view;
    this.forwarder = forwarder;
    this.onUnreachable = onUnreachable;
    this.clock = clock;
  }

  /** Records a failed attempt at a peer; see {@link Peers#onFailure}. */
  void failed(NodeId peer, boolean connection) {
    if (peers.onFailure(clock.getAsLong(), peer, connection)) {
      log.info("ejecting {} until it responds again", view.nameOf(peer));
    }
    onUnreachable.accept(peer);
  }

  /** Probes peers on behalf of a router, except those that were probed recently. */
  void probe(List<NodeId> wanted, String model, String router) {
    peers
        .toAsk(clock.getAsLong(), wanted)
        .forEach(peer -> probe(peer, model, router, CacheQuestion.NONE));
  }

  /** Probes ejected peers to detect their recovery. */
  void tick() {
    routerTicks
        .tick(peers, clock.getAsLong())
        .forEach(peer -> probe(peer, model, "", CacheQuestion.NONE));
  }

  /**
   * The part of a probe that serves one request.
   *
   * @param onCache receives the peer's answer about the prompt, if it gives one
   * @param done runs after the peer's load or its failure is recorded
   */
  record CacheQuestion(Prompt prompt, BiConsumer<CacheReport, Load> onCache, Runnable done) {
    static final CacheQuestion NONE =
        new CacheQuestion(Prompt.NONE, (report, load) -> {}, () -> {});
  }

  /** Probes one peer now. */
  void probe(NodeId peer, String model, String router, CacheQuestion question) {
    long askedAt = clock.getAsLong();
    forwarder.probeLoad(
        peer,
        model,
        router,
        new Forwarder.LoadAnswer() {
          @Override
          public Prompt prompt() {
            return question.prompt();
          }

          @Override
          public void onCache(CacheReport report, Load load) {
            question.onCache().accept(report, load);
          }

          @Override
          public void onForecast(@Nullable Forecast forecast) {
            if (model.equals(LoadProbes.this.model)) {
              history.onForecast(clock.getAsLong(), peer, forecast);
            }
          }

          @Override
          public void onLoad(Load load, HopReport.@Nullable Payload payload) {
            peers.onLoad(clock.getAsLong(), askedAt, peer, model, load);
            if (payload != null) {
              payloads.onPayload(peer, model, RouterPayloads.read(payload));
            }
            question.done().run();
          }

          @Override
          public void onNoResponse(String why) {
            log.debug("{} did not answer the load probe: {}", view.nameOf(peer), why);
            if (peers.onFailure(clock.getAsLong(), peer, false)) {
              onUnreachable.accept(peer);
            }
            question.done().run();
          }
        });
  }
}
