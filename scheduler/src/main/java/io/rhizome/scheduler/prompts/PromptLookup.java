// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks the holders of an engine model for their load and their cache before one request is routed.
 * Load reports otherwise arrive only when a response ends, and a wrong choice costs a whole
 * prefill.
 *
 * <p>The request waits for holders that are near. It waits for a distant one only while the prefill
 * that this holder could save takes more than {@value #MIN_GAIN} round trips. Other holders are
 * probed for the benefit of later requests, and are judged by the {@link PromptHistory}.
 *
 * <p>A wrong choice among engines that load on demand costs a load too. That counts as a gain if
 * this node has not heard from one of them yet, or has not loaded the model itself.
 *
 * <p>A prompt's hashes go only to holders that policy allows to receive the prompt itself.
 *
 * <p>The driver sends the probes of {@link #begin}, reports the answers, and routes with {@link
 * #over} once {@link #isComplete} or the wait is over. Thread-safe.
 */
public final class PromptLookup {
  private static final long NEAR_NANOS = 20_000_000;
  private static final long FRESH_NANOS = 2_000_000;
  private static final int MAX_PROBES = 8;

  /** One round trip is lost by asking, and one by going there. */
  private static final int MIN_GAIN = 2;

  /** The time that a busy holder may need for its answer, beyond two round trips. */
  private static final long SLACK_NANOS = 100_000_000;

  /**
   * A part of the time of a load, so that nobody waits for a holder beyond 250 ms of round trip.
   */
  private static final long LOAD_GAIN_NANOS = 500_000_000;

  private String model = "";
  private long loadGainNanos;
  private final Prompt prompt;
  private final PromptHistory history;
  private final Map<NodeId, CacheReport> reports = new TreeMap<>();

  /** The round-trip time of each holder whose answer is awaited. */
  private final Map<NodeId, Long> pending = new TreeMap<>();

  /**
   * The probes to send.
   *
   * @param awaited the holders whose answers the request waits for, with the prompt for each
   * @param background the holders to probe without a prompt, unless that was done recently
   * @param waitNanos the longest wait for the answers
   */
  public record Probes(Map<NodeId, Prompt> awaited, List<NodeId> background, long waitNanos) {}

  /** Creates the lookup of a prompt, which may be {@link Prompt#NONE}. */
  public PromptLookup(Prompt prompt, PromptHistory history) {
    this.prompt = prompt;
    this.history = history;
  }

  /** Records the forecast of this node's own engines, if there is a choice, and then begins. */
  public Probes begin(
      Request request,
      ClusterView view,
      EngineCache here,
      Supplier<@Nullable Forecast> ownForecast) {
    if (view.holders(request.model()).all(0).size() > 1) {
      history.onForecast(view.nowNanos(), view.self(), ownForecast.get());
    }
    return begin(request, view, here);
  }

  /** Chooses the holders to ask. {@code here} is the cache of this node's own engines. */
  public synchronized Probes begin(Request request, ClusterView view, EngineCache here) {
    model = request.model();
    Set<NodeId> holders = view.holders(request.model()).all(0);
    List<NodeView> peers = new ArrayList<>();
    for (NodeView node : holders.stream().flatMap(id -> view.node(id).stream()).toList()) {
      if (node.id().equals(view.self())) {
        onReport(node.id(), here.report(prompt), node.load().serviceNanos());
      } else {
        reports.put(node.id(), new CacheReport(history.sentBytes(node.id(), prompt), 0));
        peers.add(node);
      }
    }
    return holders.size() < 2
        ? new Probes(Collections.emptyMap(), List.of(), 0)
        : probes(request, view, peers);
  }

  private Probes probes(Request request, ClusterView view, List<NodeView> peers) {
    Map<NodeId, Prompt> awaited = new LinkedHashMap<>();
    List<NodeId> background = new ArrayList<>();
    Candidates candidates = Candidates.withIdle(request, view);
    loadGainNanos = isLoadAtStake(candidates, peers) ? LOAD_GAIN_NANOS : 0;
    long longestNanos = 0;
    for (NodeView node : mostPromising(peers)) {
      boolean maySee = !prompt.isEmpty() && candidates.of(node.id()).isPresent();
      if (node.rttNanos() < NEAR_NANOS || (maySee && isWorthWaiting(node.rttNanos()))) {
        awaited.put(node.id(), maySee ? prompt : Prompt.NONE);
        pending.put(node.id(), node.rttNanos());
        longestNanos = Math.max(longestNanos, node.rttNanos());
      } else {
        background.add(node.id());
      }
    }
    long usefulNanos = Math.min(2 * longestNanos + SLACK_NANOS, gainNanos());
    return new Probes(awaited, background, Math.max(NEAR_NANOS, usefulNanos));
  }

  private boolean isLoadAtStake(Candidates candidates, List<NodeView> peers) {
    NodeId self = candidates.view().self();
    boolean warmHere = candidates.here().isPresent() && !candidates.isCold(self);
    return candidates.ids().stream().anyMatch(candidates::isCold)
        && (mostPromising(peers).stream().anyMatch(peer -> !history.hasHeard(peer.id()))
            || (!warmHere && !forecasts(candidates.view()).isEmpty()));
  }

  /** Returns the holders that got most of the prompt from this node, and then the nearest. */
  private List<NodeView> mostPromising(List<NodeView> peers) {
    return peers.stream()
        .filter(node ->
            node.standing() == NodeView.Standing.WELL
                && node.reachability() instanceof Reachability.Direct
                && (!prompt.isEmpty() || node.loadAgeNanos() > FRESH_NANOS))
        .sorted(
            Comparator.comparingLong((NodeView node) -> -sentQuarters(node.id()))
                .thenComparingLong(NodeView::rttNanos))
        .limit(MAX_PROBES)
        .toList();
  }

  /** Rounds down, so that a short start that all prompts share does not outrank nearness. */
  private long sentQuarters(NodeId holder) {
    CacheReport sent = reports.get(holder);
    return sent == null || prompt.isEmpty() ? 0 : 4L * sent.cachedBytes() / prompt.bytes();
  }

  /** The time to prefill what no holder is known to have of the prompt, and that of a load. */
  private long gainNanos() {
    int known = reports.values().stream().mapToInt(CacheReport::cachedBytes).max().orElse(0);
    return loadGainNanos + (long) (Math.max(0, prompt.bytes() - known) * history.nanosPerByte());
  }

  private boolean isWorthWaiting(long rttNanos) {
    return rttNanos < NEAR_NANOS || rttNanos < gainNanos() / MIN_GAIN;
  }

  /** Records what a holder reported about the prompt, and its service time. */
  public synchronized void onReport(NodeId holder, CacheReport report, long serviceNanos) {
    reports.put(holder, report);
    history.onReport(report, serviceNanos);
  }

  /** Records that a probe has ended, with a report or without. */
  public synchronized void onProbeEnded(NodeId holder) {
    pending.remove(holder);
  }

  /** True if no missing answer is worth waiting for. */
  public synchronized boolean isComplete() {
    return pending.values().stream().noneMatch(this::isWorthWaiting);
  }

  /** Returns a view that also has each holder's prefill and forecast, as far as they are known. */
  public ClusterView over(ClusterView view) {
    Map<NodeId, Forecast> forecasts = forecasts(view);
    if (prompt.isEmpty()) {
      return forecasts.isEmpty() ? view : new PromptView(view, Collections::emptyMap, forecasts);
    }
    return new PromptView(view, () -> prefills(forecasts), forecasts);
  }

  private synchronized Map<NodeId, Forecast> forecasts(ClusterView view) {
    Holders holders = view.holders(model);
    return history.forecasts(
        view.nowNanos(),
        holder -> holders.byVersion().values().stream().anyMatch(warm -> warm.contains(holder)));
  }

  /**
   * A holder's service time is scaled from at least the typical size of all holders. One that has
   * seen only short prompts would otherwise look too slow ever to get a long one.
   */
  private synchronized Map<NodeId, Prefill> prefills(Map<NodeId, Forecast> forecasts) {
    long commonBytes = history.typicalBytes() == 0 ? prompt.bytes() : history.typicalBytes();
    Map<NodeId, Prefill> prefills = new TreeMap<>();
    reports.forEach((holder, report) ->
        prefills.put(
            holder,
            new Prefill(
                prompt.bytes(),
                hasLostCache(forecasts.get(holder))
                    ? 0
                    : Math.min(prompt.bytes(), report.cachedBytes()),
                Math.max(commonBytes, report.typicalBytes()))));
    return prefills;
  }

  private static boolean hasLostCache(@Nullable Forecast forecast) {
    return forecast != null && !forecast.loaded();
  }
}
