// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteDecision.Considered;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A routing decision with an assessment of every holder.
 *
 * @param router the router's name
 * @param decision the router's decision
 * @param holders all holders of an acceptable version, the chosen one first, then by estimate; cold
 *     holders are marked as excluded unless chosen to load the model
 * @param changes conditions under which another node would be chosen
 */
public record Explanation(
    String router, RouteDecision decision, List<Holder> holders, List<Change> changes) {
  private static final int MAX_HOLDERS = 1_024;
  private static final int MAX_CHANGES = 4;
  private static final String NOT_LOOKED_AT = "not looked at";

  public Explanation {
    holders = List.copyOf(holders);
    changes = List.copyOf(changes);
  }

  /**
   * The assessment of one holder.
   *
   * @param node the holder's current state
   * @param version the version that the holder would run
   * @param estimate the estimated latency
   * @param verdict the router's verdict, or the reason for exclusion
   * @param excluded true if the holder is not a candidate
   * @param chosen true if the router chose this holder
   * @param cold true if the model is only on disk; the estimate has the load time only if the
   *     holder's engine has measured it
   * @param cachedShare the share of the prompt that the holder is expected to have cached
   */
  public record Holder(
      NodeView node,
      long version,
      Estimate estimate,
      String verdict,
      boolean excluded,
      boolean chosen,
      boolean cold,
      double cachedShare) {}

  /**
   * A condition that would change the decision.
   *
   * @param node the node that would be chosen instead
   * @param condition for example {@code if the chosen node took 3.2 ms longer}
   */
  public record Change(NodeId node, String condition) {}

  /** Asks the router for a decision and explains it, without sending the request. */
  public static Explanation of(
      Request request, ClusterView view, Router router, RandomGenerator random) {
    return of(request, view, router.name(), router.route(request, view, random));
  }

  /** Explains a decision that the router just made. */
  static Explanation of(Request request, ClusterView view, String router, RouteDecision decision) {
    SortedMap<NodeId, String> verdicts = new TreeMap<>();
    for (Considered considered : decision.considered()) {
      verdicts.put(considered.node(), considered.verdict());
    }
    Candidates candidates = Candidates.of(request, view);
    Holders held = view.holders(request.model());
    Map<NodeId, Prefill> prefills = view.prefills();
    Map<NodeId, Forecast> forecasts = view.forecasts();
    boolean refused = decision.action() instanceof Action.Refuse;
    Assessor assessor =
        (node, version, cold) -> {
          boolean chosen = isHolder(decision.action(), node.id(), view.self());
          // A router may compare holders that load on demand with the warm ones.
          boolean compared = cold && !refused && verdicts.containsKey(node.id());
          String denialReason =
              chosen || compared ? null : denialReason(candidates, node, version, cold);
          String verdict = verdicts.getOrDefault(node.id(), NOT_LOOKED_AT);
          Prefill prefill = prefills.getOrDefault(node.id(), Prefill.TYPICAL);
          return new Holder(
              node,
              version,
              node.estimate(request.bytes()).with(prefill, forecasts.get(node.id())),
              denialReason == null ? verdict : denialReason,
              denialReason != null,
              chosen,
              cold,
              prefill.cachedShare());
        };
    SortedMap<NodeId, Holder> holders = new TreeMap<>();
    addAll(holders, held.wanted(request.version()), view, false, assessor);
    addAll(holders, held.wantedCold(request.version()), view, true, assessor);
    List<Holder> sorted = new ArrayList<>(holders.values());
    sorted.sort(
        Comparator.comparing(Holder::chosen, Comparator.reverseOrder())
            .thenComparing(Holder::excluded)
            .thenComparing(Holder::cold)
            .thenComparingLong(holder -> holder.estimate().totalNanos()));
    return new Explanation(router, decision, sorted, changes(decision, sorted));
  }

  private static boolean isHolder(Action action, NodeId node, NodeId self) {
    return action instanceof Action.Forward forward
        ? forward.holder().equals(node)
        : action instanceof Action.RunHere && self.equals(node);
  }

  private static @Nullable String denialReason(
      Candidates candidates, NodeView node, long version, boolean cold) {
    String denialReason = cold ? candidates.checkLoad(node) : candidates.objection(node);
    return denialReason == null && !candidates.isEmpty() && version != candidates.version()
        ? "has version %d, not %d".formatted(version, candidates.version())
        : denialReason;
  }

  private interface Assessor {
    Holder assess(NodeView node, long version, boolean cold);
  }

  private static void addAll(
      SortedMap<NodeId, Holder> holders,
      SortedMap<Long, List<NodeId>> held,
      ClusterView view,
      boolean cold,
      Assessor assessor) {
    held.forEach((version, nodes) -> {
      for (NodeId id : nodes) {
        NodeView node = view.node(id).orElse(null);
        if (node != null && !holders.containsKey(id) && holders.size() < MAX_HOLDERS) {
          holders.put(id, assessor.assess(node, version, cold));
        }
      }
    });
  }

  private static List<Change> changes(RouteDecision decision, List<Holder> holders) {
    List<Change> changes = new ArrayList<>();
    boolean refused = decision.action() instanceof Action.Refuse;
    long chosenNanos = refused ? Long.MAX_VALUE : holders.get(0).estimate().totalNanos();
    Optional<Holder> next =
        holders.stream().filter(holder -> !holder.excluded() && !holder.chosen()).findFirst();
    if (!refused && next.isPresent()) {
      changes.add(new Change(next.get().node().id(), condition(decision, next.get(), chosenNanos)));
    }
    for (Holder holder : holders) {
      if (holder.excluded()
          && (refused || !holder.cold())
          && holder.estimate().totalNanos() < chosenNanos
          && changes.size() < MAX_CHANGES) {
        changes.add(new Change(holder.node().id(), "if it were not excluded: " + holder.verdict()));
      }
    }
    return changes;
  }

  /** Returns what keeps a candidate from being chosen. Times and loads count only if they did. */
  private static String condition(RouteDecision decision, Holder holder, long chosenNanos) {
    Optional<Considered> considered =
        decision.considered().stream()
            .filter(each -> each.node().equals(holder.node().id()))
            .findFirst();
    if (considered.isEmpty()) {
      return "only if the router looked at it";
    }
    long more = holder.estimate().totalNanos() - chosenNanos;
    boolean byRule = considered.get().byRule();
    if (!byRule && more > 0) {
      return "if the chosen node took " + millis(more) + " longer";
    }
    return !byRule && holder.node().load().inFlight() > 0
        ? "if it were less busy; its estimate is no higher"
        : "but for this verdict: " + holder.verdict();
  }

  private static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.2f ms", nanos / 1e6);
  }
}
