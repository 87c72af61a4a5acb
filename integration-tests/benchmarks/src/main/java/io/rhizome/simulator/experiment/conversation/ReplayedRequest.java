// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.conversation;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptLookup;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.simulator.conversation.TraceRequest;
import java.util.random.RandomGenerator;

/** Drives one request of a trace as the daemon does: probes, routing, and the engine's answer. */
final class ReplayedRequest {
  private final TraceRequest traced;
  private final EngineNode entry;
  private final CacheKnowledge knowledge;
  private final EventQueue events;
  private final RandomGenerator random;
  private final TraceReplay.Totals totals;
  private final Prompt prompt;
  private final PromptLookup lookup;
  private final Request request;
  private final long startNanos;
  private boolean routed;

  ReplayedRequest(
      TraceRequest traced,
      EngineNode entry,
      CacheKnowledge knowledge,
      EventQueue events,
      RandomGenerator random,
      TraceReplay.Totals totals) {
    this.traced = traced;
    this.entry = entry;
    this.knowledge = knowledge;
    this.events = events;
    this.random = random;
    this.totals = totals;
    this.prompt = knowledge == CacheKnowledge.NONE ? Prompt.NONE : traced.prompt();
    this.lookup = new PromptLookup(prompt, entry.history);
    this.request = Request.entering(EngineNode.MODEL, 0, prompt.bytes());
    this.startNanos = entry.nowNanos();
  }

  void start() {
    PromptLookup asking =
        knowledge == CacheKnowledge.TRUE ? new PromptLookup(Prompt.NONE, entry.history) : lookup;
    PromptLookup.Probes probes = asking.begin(request, entry, entry.cache);
    for (NodeId peer : entry.peers.toAsk(startNanos, probes.background())) {
      probe(entry.peer(peer), Prompt.NONE, () -> {});
    }
    probes
        .awaited()
        .forEach((peer, asked) ->
            probe(
                entry.peer(peer),
                asked,
                () -> {
                  asking.onProbeEnded(peer);
                  if (asking.isComplete()) {
                    route();
                  }
                }));
    after(probes.awaited().isEmpty() ? 0 : probes.waitNanos(), this::route);
  }

  private void after(long nanos, Runnable action) {
    events.at(entry.nowNanos() + nanos, action);
  }

  private void travel(EngineNode peer, Runnable onArrival) {
    after(entry.rttNanos(peer) / 2, onArrival);
  }

  private void probe(EngineNode peer, Prompt asked, Runnable done) {
    travel(
        peer,
        () -> {
          Load load = peer.load();
          CacheReport report = peer.cache.report(asked);
          travel(
              peer,
              () -> {
                if (!asked.isEmpty()) {
                  lookup.onReport(peer.self(), report, load.serviceNanos());
                }
                entry.peers.onLoad(
                    entry.nowNanos(), startNanos, peer.self(), EngineNode.MODEL, load);
                done.run();
              });
        });
  }

  private void route() {
    if (routed) {
      return;
    }
    routed = true;
    if (knowledge == CacheKnowledge.TRUE || knowledge == CacheKnowledge.TRUE_AFTER_PROBES) {
      entry.holders(EngineNode.MODEL).all(0).forEach(id -> revealCache(entry.peer(id)));
    }
    RouteDecision decision = entry.router.route(request, lookup.over(entry), random);
    entry.router.onSent(entry.nowNanos(), request, decision);
    if (decision.action() instanceof Action.Forward forward) {
      EngineNode holder = entry.peer(forward.holder());
      entry.peers.onSent(holder.self());
      travel(holder, () -> run(holder, () -> report(holder)));
    } else {
      run(entry, () -> {});
    }
  }

  private void revealCache(EngineNode holder) {
    int cachedBytes = holder.engine.cachedTokens(traced) * TraceRequest.BYTES_PER_TOKEN;
    CacheReport report = new CacheReport(cachedBytes, holder.cache.report(prompt).typicalBytes());
    lookup.onReport(holder.self(), report, holder.load().serviceNanos());
  }

  private void run(EngineNode holder, Runnable onEnd) {
    EngineCache.Turn turn = holder.cache.begin(prompt, holder.load());
    holder.engine.run(
        traced,
        () -> {
          turn.onFirstToken();
          travel(holder, () -> onFirstToken(holder));
        },
        cachedTokens -> {
          totals.cachedTokens += cachedTokens;
          if (knowledge != CacheKnowledge.UNCORRECTED) {
            turn.onCachedShare((double) cachedTokens / traced.inputTokens());
          }
          onEnd.run();
        });
  }

  private void onFirstToken(EngineNode holder) {
    totals.firstTokenNanos += entry.nowNanos() - startNanos;
    if (!holder.self().equals(entry.self())) {
      entry.history.onAnswered(holder.self(), prompt);
    }
  }

  private void report(EngineNode holder) {
    Load load = holder.load();
    travel(
        holder,
        () -> {
          entry.peers.onEnded(holder.self());
          entry.peers.onReport(
              entry.nowNanos(), holder.self(), EngineNode.MODEL, entry.rttNanos(holder), 0, load);
        });
  }
}
