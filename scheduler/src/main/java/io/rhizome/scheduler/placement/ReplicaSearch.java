// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.scheduler.placement.Move.Reason;
import io.rhizome.scheduler.placers.GuardedPlacer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The local search for the holders of one model version. {@link PlacementPlanner} describes it. */
final class ReplicaSearch {
  /**
   * The delay that a further copy must save, in seconds for each second: one request a second by 50
   * ms.
   */
  private static final double ADD_GAIN = 0.05;

  /** The saving below which a copy is surplus, even if demand grows by {@link #HEADROOM}. */
  private static final double KEEP_GAIN = ADD_GAIN / 4;

  private static final double HEADROOM = 1.3;

  /** The share of the delay that moving a copy must save. Smaller gains may be noise. */
  private static final double MOVE_GAIN_SHARE = 0.25;

  /** The mean delay of a request that weighs as much as a node cost of 1. */
  private static final double SECONDS_PER_COST = 0.01;

  /** The most copies that one plan adds for spread or demand, or removes as surplus. */
  private static final int MAX_STEPS = 8;

  /** The most nodes for which every choice compares all of them. */
  private static final int FULL_SEARCH_NODES = 64;

  /** The number of cheap nodes that a shortlist takes. */
  private static final int SHORTLIST = 4;

  private static final Comparator<Layout> SAFEST_FIRST =
      Comparator.comparingInt(Layout::missing).thenComparingLong(layout -> -layout.spread());
  private static final Comparator<Layout> BEST_ADDITION =
      SAFEST_FIRST.thenComparingDouble(Layout::cost);

  /** Ranks delay before node cost. Otherwise a removal could undo an addition for demand. */
  private static final Comparator<Layout> BEST_REMOVAL =
      SAFEST_FIRST
          .thenComparingLong(layout -> Math.round(layout.delay() / KEEP_GAIN))
          .thenComparingDouble(Layout::cost);

  private final MeshLedger mesh;
  private final VersionLedger version;
  private final PlacementRule rule;
  private final NodeFit fit;
  private final DemandDelay demand;
  private final int minimum;
  private final Map<NodeLedger, Reason> leaving = new LinkedHashMap<>();

  /** The answer of the user's placement rule; null if there is none. */
  private final @Nullable PlacerChoice choice;

  private List<NodeLedger> holders = new ArrayList<>();

  /** The copies that are served from disk in case the holders fail. Only protection has them. */
  private final List<NodeLedger> standbys = new ArrayList<>();

  /** True while copies of an older version remain that this version must outnumber. */
  private boolean replacing;

  /** A possible set of holders, reached by adding or removing the node {@code changed}. */
  private record Layout(
      List<NodeLedger> holders,
      NodeLedger changed,
      int missing,
      long spread,
      double delay,
      double cost) {}

  ReplicaSearch(MeshLedger mesh, VersionLedger version, PlacementRule rule) {
    this.mesh = mesh;
    this.version = version;
    this.rule = rule;
    fit = new NodeFit(version, rule);
    demand = new DemandDelay(version);
    minimum = Math.max(1, rule.minimum());
    classifyCopies();
    GuardedPlacer placer = rule.placer();
    choice = placer == null ? null : new PlacerChoice(placer, mesh, version, fit, holders, minimum);
    adopt(trimmed(holders), Reason.ABOVE_MAXIMUM);
  }

  private void classifyCopies() {
    version.holders(Replica.State::takesMemory).forEach(node -> classify(node, true));
    List<NodeLedger> evicted = version.holders(state -> state == Replica.State.EVICTED);
    evicted.sort(
        Comparator.comparing(version::isMovable).thenComparingDouble(NodeLedger::costToKeep));
    for (NodeLedger node : evicted) {
      boolean stranded = !version.demand.isEmpty() && !fit.canReload(node);
      boolean counts = rule.minimum() == 0 && holders.isEmpty() && !stranded;
      if (rule.protects() && !counts && !stranded && fit.obstacleToKeep(node) == null) {
        standbys.add(node);
      } else {
        classify(node, counts);
      }
    }
    if (!leaving.isEmpty()) {
      // An unload relies on reported copies only, so others cannot replace a copy that has to go.
      holders = reported(holders);
    }
  }

  private void classify(NodeLedger node, boolean counts) {
    Obstacle obstacle = fit.obstacleToKeep(node);
    if (obstacle == null && counts) {
      holders.add(node);
    } else if (version.isMovable(node)) {
      Reason excluded = obstacle == Obstacle.DRAINING ? Reason.DRAINING : Reason.NOT_ALLOWED;
      leaving.put(node, obstacle == null ? Reason.SURPLUS : excluded);
    }
  }

  /** Adds copies until every minimum is met or no node can take one. */
  void reachMinimum(List<Move> moves) {
    if (choice != null) {
      addChosen(choice, node -> missing(holdersWith(node)) < missing(holders), moves);
    }
    boolean added = true;
    while (added && missing(holders) > 0) {
      int before = missing(holders);
      List<Quota> unmet = unmetQuotas();
      added =
          addFromShortlist(unmet, moves)
              || addBest(
                  Reason.BELOW_MINIMUM,
                  node -> unmet.isEmpty() || anyCovers(unmet, node),
                  layout -> layout.missing() < before,
                  moves);
    }
  }

  /**
   * Adds a missing copy without a search of a large mesh, if only cost is left to decide. The
   * candidates are the cheapest nodes and those that have the files. Each meets all hard limits,
   * counts for every unmet quota, and gives the widest spread.
   */
  private boolean addFromShortlist(List<Quota> unmet, List<Move> moves) {
    if (!mesh.isWhole
        || mesh.nodes.size() <= FULL_SEARCH_NODES
        || demand.of(holders, 1) > ADD_GAIN) {
      return false;
    }
    FailureDomains covered = new FailureDomains(holders);
    long widest = covered.widestWithOneOf(mesh.select(rule.nodes()).domains(), minimum);
    Predicate<NodeLedger> ideal =
        node -> covered.spreadWith(node, minimum) == widest && suitsQuotas(node, unmet);
    Predicate<NodeLedger> candidate =
        node -> ideal.test(node) && fit.obstacleToAdd(node) == null && fit.fetchesForFree(node);
    List<NodeLedger> shortlist = mesh.ranking.cheapest(SHORTLIST, candidate);
    if (mesh.ranking.hasGpus()) {
      shortlist.addAll(
          mesh.ranking.cheapest(SHORTLIST, node -> fit.runsOnGpu(node) && candidate.test(node)));
    }
    shortlist.addAll(version.replicas.keySet());
    NodeLedger best = bestNode(shortlist, ideal, covered).orElse(null);
    if (best == null) {
      return false;
    }
    moves.add(reserve(best, Reason.BELOW_MINIMUM));
    holders = holdersWith(best);
    return true;
  }

  /** True if a copy on the node counts for every unmet quota and exceeds no maximum. */
  private boolean suitsQuotas(NodeLedger node, List<Quota> unmet) {
    for (Quota quota : rule.quotas()) {
      if (quota.covers(node) ? quota.count(holders) >= quota.max() : unmet.contains(quota)) {
        return false;
      }
    }
    return true;
  }

  /** Loads the version on the nodes that run an older one for placement, as far as they can. */
  void replace(List<NodeLedger> older, List<Move> moves) {
    replacing |= !older.isEmpty();
    for (NodeLedger node : older) {
      if (!holders.contains(node)
          && fit.obstacleToAdd(node) == null
          && exceeded(holdersWith(node)).isEmpty()) {
        moves.add(reserve(node, Move.Action.LOAD, Reason.REPLACEMENT));
        holders = holdersWith(node);
      }
    }
  }

  /** Loads a standby that has taken over, and adds or drops standbys. */
  private void protect(List<Move> moves) {
    if (holders.size() == 1 && isColdSuccessor(holders.get(0))) {
      moves.add(reserve(holders.get(0), Move.Action.LOAD, Reason.BELOW_MINIMUM));
    }
    StandbySearch search = new StandbySearch(mesh, version, rule, fit);
    List<NodeLedger> kept = new ArrayList<>(holders);
    kept.addAll(standbys);
    search.surplus(kept, standbys).ifPresent(node -> leaving.put(node, Reason.SURPLUS));
    // A surplus copy keeps its files, so it is the cheapest standby once it is unloaded.
    leaving.keySet().stream()
        .filter(node -> !kept.contains(node) && fit.obstacleToKeep(node) == null)
        .forEach(kept::add);
    search
        .next(kept)
        .ifPresent(node -> moves.add(reserve(node, Move.Action.STORE, Reason.STANDBY)));
  }

  /** True for a copy of placement's that is not loaded, although its node has the memory. */
  private boolean isColdSuccessor(NodeLedger node) {
    return version.isMovable(node) && fit.obstacleToAdd(node) == null && fit.fitsAtOnce(node);
  }

  /** Adds or moves copies for spread, demand and balance, and marks surplus copies. */
  void improve(List<Move> moves) {
    if (choice != null) {
      addChosen(choice, node -> true, moves);
      dropUnchosen(choice);
      return;
    }
    int steps = 0;
    version.jobSites.forEach(site -> followJob(site, moves));
    while (steps < MAX_STEPS
        && (widenSpread(moves) || followDemand(moves) || dropSurplus() || balanceCache(moves))) {
      steps++;
    }
    if (rule.protects()) {
      protect(moves);
    }
  }

  /** Adds copies that the rule chose. At a maximum, one copy at a time displaces a lesser one. */
  private void addChosen(PlacerChoice choice, Predicate<NodeLedger> useful, List<Move> moves) {
    int steps = 0;
    for (NodeLedger node : choice.nodes()) {
      if (steps == MAX_STEPS) {
        return;
      }
      if (holders.contains(node) || !useful.test(node) || fit.obstacleToAdd(node) != null) {
        continue;
      }
      List<NodeLedger> next = trimmed(holdersWith(node));
      boolean maySurge = !leaving.containsValue(Reason.ABOVE_MAXIMUM);
      if (next.contains(node)
          && !anyCovers(exceeded(next), node)
          && missing(next) <= missing(holders)
          && holders.stream()
              .filter(holder -> !next.contains(holder))
              .allMatch(displaced -> maySurge && choice.rank(displaced) > choice.rank(node))) {
        moves.add(reserve(node, Reason.RULE));
        adopt(next, Reason.ABOVE_MAXIMUM);
        steps++;
      }
    }
  }

  private void dropUnchosen(PlacerChoice choice) {
    for (NodeLedger node : List.copyOf(holders)) {
      List<NodeLedger> rest = holders.stream().filter(other -> other != node).toList();
      if (!replacing
          && !choice.nodes().contains(node)
          && version.isMovable(node)
          && canSpare(node, rest)) {
        adopt(rest, Reason.RULE);
      }
    }
  }

  private boolean widenSpread(List<Move> moves) {
    FailureDomains covered = new FailureDomains(holders);
    long before = covered.spread(minimum);
    return before < mesh.select(rule.nodes()).domains().spread(minimum)
        && holders.stream().anyMatch(version::isMovable)
        && addBest(
            Reason.SPREAD,
            node -> covered.spreadWith(node, minimum) > before,
            layout -> layout.spread() > before && layout.missing() <= missing(holders),
            moves);
  }

  /**
   * Gives a site at which a job must run a copy, and another whenever all of its copies are busy.
   */
  private void followJob(SiteLedger site, List<Move> moves) {
    if (holders.stream().filter(node -> node.site == site).allMatch(this::isBusy)) {
      List<NodeLedger> nodes = mesh.select(rule.nodes()).bySite().getOrDefault(site, List.of());
      bestNode(nodes, node -> exceeded(holdersWith(node)).isEmpty(), new FailureDomains(holders))
          .ifPresent(node -> {
            moves.add(reserve(node, Move.Action.LOAD, Reason.DEMAND));
            holders = holdersWith(node);
          });
    }
  }

  /** True if the requests for this version alone keep the node busy. */
  private boolean isBusy(NodeLedger node) {
    Replica copy = version.replicas.get(node);
    return copy != null
        && copy.busyCores() / node.resources().cores() >= DemandDelay.TARGET_UTILIZATION;
  }

  /** The reason why {@link #followJob} would not give the node a copy; null if it would. */
  @Nullable Obstacle obstacleToFollowJob(NodeLedger node) {
    Obstacle obstacle = fit.obstacleToAdd(node);
    if (obstacle == Obstacle.HAS_COPY) {
      return null;
    }
    // Only this node's report is at hand. The owner has those of the whole site.
    if (obstacle != null && obstacle != Obstacle.POWER_UNKNOWN) {
      return obstacle;
    }
    return exceeded(holdersWith(node)).isEmpty() ? null : Obstacle.QUOTA;
  }

  private boolean followDemand(List<Move> moves) {
    double before = demand.of(holders, 1);
    if (before <= ADD_GAIN) {
      return false;
    }
    double moveGain = Math.max(ADD_GAIN, MOVE_GAIN_SHARE * before);
    Predicate<NodeLedger> idle = node -> node.utilization() < DemandDelay.TARGET_UTILIZATION;
    Predicate<Layout> improves =
        layout ->
            before - layout.delay()
                    > (layout.holders().size() > holders.size() ? ADD_GAIN : moveGain)
                && isAsSafe(layout);
    return (demand.exceedsCapacityOf(holders)
            && addBest(Reason.DEMAND, idle.and(this::canHelpAtOnce), improves, moves))
        || addBest(Reason.DEMAND, idle, improves, moves);
  }

  /**
   * True if the node needs no download, and costs no more than the holders. Queues grow for as long
   * as a download takes, so such a node comes before a nearer one while capacity is short.
   */
  private boolean canHelpAtOnce(NodeLedger node) {
    return fit.hasFiles(node)
        && demand.reachesForFree(node)
        && holders.stream().anyMatch(holder -> holder.site.expense >= node.site.expense);
  }

  /**
   * Copies a cached model to a much emptier node of its site. The old copy then becomes surplus.
   */
  private boolean balanceCache(List<Move> moves) {
    if (rule.minimum() > 0 || rule.protects() || holders.size() != 1 || !leaving.isEmpty()) {
      return false;
    }
    NodeLedger holder = holders.get(0);
    Predicate<NodeLedger> emptier =
        node -> node.site == holder.site && holder.isFarFullerThan(node);
    return version.isMovable(holder)
        && mesh.select(rule.nodes()).bySite().getOrDefault(holder.site, List.of()).stream()
            .anyMatch(emptier)
        && addBest(
            Reason.BALANCE,
            emptier,
            layout ->
                layout.holders().contains(layout.changed())
                    && demand.of(List.of(layout.changed()), HEADROOM)
                        <= demand.of(holders, HEADROOM),
            moves);
  }

  private boolean dropSurplus() {
    // A job's copy must not take the place of one that is still needed afterwards.
    if (replacing || holders.size() <= minimum || !version.jobSites.isEmpty()) {
      return false;
    }
    double now = demand.of(holders, 1);
    double grown = demand.of(holders, HEADROOM);
    Optional<Layout> smaller =
        removals(holders)
            .filter(layout -> layout.delay() - now < KEEP_GAIN && isAsSafe(layout))
            .filter(layout -> demand.of(layout.holders(), HEADROOM) - grown < KEEP_GAIN)
            .filter(layout -> demand.savedBySpeed(layout.changed(), layout.holders()) < ADD_GAIN)
            .filter(layout -> canSpare(layout.changed(), layout.holders()))
            .min(BEST_REMOVAL);
    smaller.ifPresent(layout -> adopt(layout.holders(), Reason.SURPLUS));
    return smaller.isPresent();
  }

  /** Tries the best node of each site, and takes the best layout that is an improvement. */
  private boolean addBest(
      Reason reason, Predicate<NodeLedger> useful, Predicate<Layout> improves, List<Move> moves) {
    FailureDomains covered = new FailureDomains(holders);
    // A copy moves by exceeding the maximum for a while. Only one copy does so at a time.
    boolean maySurge = !leaving.containsValue(Reason.ABOVE_MAXIMUM);
    List<Quota> closed =
        rule.quotas().stream()
            .filter(quota -> quota.max() == 0 || (!maySurge && quota.count(holders) >= quota.max()))
            .toList();
    Predicate<NodeLedger> open = useful.and(node -> !anyCovers(closed, node));
    Optional<Layout> best =
        mesh.select(rule.nodes()).bySite().values().stream()
            .flatMap(site -> bestNode(site, open, covered).stream())
            .map(this::addition)
            .filter(layout ->
                improves.test(layout) && !anyCovers(exceeded(layout.holders()), layout.changed()))
            .min(BEST_ADDITION);
    best.ifPresent(layout -> {
      moves.add(reserve(layout.changed(), reason));
      adopt(layout.holders(), Reason.ABOVE_MAXIMUM);
    });
    return best.isPresent();
  }

  private Move reserve(NodeLedger node, Reason reason) {
    return reserve(node, addAction(), reason);
  }

  private Move reserve(NodeLedger node, Move.Action action, Reason reason) {
    Move move = mesh.reserve(fit, node, action, reason);
    standbys.remove(node);
    leaving.remove(node);
    return move;
  }

  private Optional<NodeLedger> bestNode(
      List<NodeLedger> candidates, Predicate<NodeLedger> useful, FailureDomains covered) {
    NodeLedger best = null;
    long widest = -1;
    double cheapest = 0;
    for (NodeLedger node : candidates) {
      long spread = covered.spreadWith(node, minimum);
      if (spread >= widest
          && useful.test(node)
          && fit.obstacleToAdd(node) == null
          && !holders.contains(node)) {
        double cost = fit.cost(node);
        if (spread > widest || cost < cheapest) {
          best = node;
          widest = spread;
          cheapest = cost;
        }
      }
    }
    return Optional.ofNullable(best);
  }

  private Move.Action addAction() {
    return rule.minimum() == 0
            && version.demand.isEmpty()
            && holders.stream().noneMatch(node -> version.has(node, Replica.State::takesMemory))
        ? Move.Action.STORE
        : Move.Action.LOAD;
  }

  private Layout addition(NodeLedger node) {
    return layout(trimmed(holdersWith(node)), node, fit.cost(node));
  }

  private List<NodeLedger> holdersWith(NodeLedger node) {
    List<NodeLedger> more = new ArrayList<>(holders);
    more.add(node);
    return more;
  }

  private Stream<Layout> removals(List<NodeLedger> nodes) {
    return nodes.stream()
        .filter(version::isMovable)
        .map(node -> {
          List<NodeLedger> fewer = new ArrayList<>(nodes);
          fewer.remove(node);
          return layout(fewer, node, -node.costToKeep());
        });
  }

  /** Removes the least useful movable copies until no maximum is exceeded. */
  private List<NodeLedger> trimmed(List<NodeLedger> nodes) {
    List<NodeLedger> left = nodes;
    while (true) {
      List<Quota> exceeded = exceeded(left);
      Optional<Layout> fewer =
          exceeded.isEmpty()
              ? Optional.empty()
              : removals(left)
                  .filter(layout -> anyCovers(exceeded, layout.changed()))
                  .min(removalOrder());
      if (fewer.isEmpty()) {
        return left;
      }
      left = fewer.get().holders();
    }
  }

  private Comparator<Layout> removalOrder() {
    PlacerChoice chosen = choice;
    return chosen == null
        ? BEST_REMOVAL
        : Comparator.comparingInt(Layout::missing)
            .thenComparingInt(layout -> -chosen.rank(layout.changed()))
            .thenComparing(BEST_REMOVAL);
  }

  private Layout layout(List<NodeLedger> nodes, NodeLedger changed, double nodeCost) {
    double delay = demand.of(nodes, 1);
    double cost = nodeCost + delay / Math.max(1, demand.requestsPerSecond()) / SECONDS_PER_COST;
    return new Layout(
        nodes, changed, missing(nodes), new FailureDomains(nodes).spread(minimum), delay, cost);
  }

  private void adopt(List<NodeLedger> next, Reason reasonToLeave) {
    for (NodeLedger node : holders) {
      if (!next.contains(node)) {
        leaving.put(node, reasonToLeave);
      }
    }
    holders = next;
  }

  private boolean isAsSafe(Layout layout) {
    return layout.missing() <= missing(holders)
        && layout.spread() >= new FailureDomains(holders).spread(minimum);
  }

  /** The shortfalls of all quotas, added up; at least 1 if there is no copy. */
  private int missing(List<NodeLedger> nodes) {
    int missing = 0;
    for (Quota quota : rule.quotas()) {
      missing += Math.max(0, quota.min() - quota.count(nodes));
    }
    return Math.max(missing, nodes.isEmpty() ? 1 : 0);
  }

  private List<Quota> unmetQuotas() {
    List<Quota> unmet = new ArrayList<>(rule.quotas());
    unmet.removeIf(quota -> quota.count(holders) >= quota.min());
    return unmet;
  }

  private List<Quota> exceeded(List<NodeLedger> nodes) {
    List<Quota> exceeded = new ArrayList<>(rule.quotas());
    exceeded.removeIf(quota -> quota.count(nodes) <= quota.max());
    return exceeded;
  }

  private static boolean anyCovers(List<Quota> quotas, NodeLedger node) {
    for (Quota quota : quotas) {
      if (quota.covers(node)) {
        return true;
      }
    }
    return false;
  }

  private static List<NodeLedger> reported(List<NodeLedger> nodes) {
    return nodes.stream().filter(node -> node.node.reporting()).toList();
  }

  /** True if the reported copies among {@code rest} meet every minimum that the node counts for. */
  private boolean canSpare(NodeLedger node, List<NodeLedger> rest) {
    List<NodeLedger> certain = reported(rest);
    return certain.size() >= minimum
        && rule.quotas().stream()
            .noneMatch(quota -> quota.covers(node) && quota.count(certain) < quota.min());
  }

  /**
   * True if all planned copies are served, and they suffice without a copy on this node. A copy
   * that violates a Route waits only for one other, because hard limits rank above the minimum.
   */
  boolean allowsUnload(NodeLedger node) {
    return holders.stream().allMatch(holder -> version.has(holder, Replica.State::isServed))
        && (fit.violatesRoute(node) ? !reported(holders).isEmpty() : canSpare(node, holders));
  }

  /** Sorts the unloads into those that are safe now and those that have to wait. */
  void addUnloads(List<Move> moves, List<Move> deferred) {
    leaving.forEach((node, reason) ->
        (allowsUnload(node) ? moves : deferred).add(version.unload(node, reason)));
  }

  PlacementPlan.Target target() {
    Map<Obstacle, Integer> obstacles = new TreeMap<>();
    int missing = Math.max(0, minimum - holders.size());
    for (Quota quota : rule.quotas()) {
      missing = Math.max(missing, quota.min() - quota.count(holders));
    }
    if (missing > 0) {
      List<Quota> unmet = unmetQuotas();
      mesh.nodes.forEach(node -> obstacles.merge(obstacle(node, unmet), 1, Integer::sum));
    }
    return new PlacementPlan.Target(
        version.key, holders.size(), missing, demand.requestsPerSecond(), obstacles);
  }

  private Obstacle obstacle(NodeLedger node, List<Quota> unmet) {
    return !unmet.isEmpty() && unmet.stream().noneMatch(quota -> quota.allowsPlace(node))
        ? Obstacle.ROUTE
        : Objects.requireNonNullElse(fit.obstacleToAdd(node), Obstacle.QUOTA);
  }
}
