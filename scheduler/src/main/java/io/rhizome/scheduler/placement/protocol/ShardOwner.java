// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.CrashGuard;
import io.rhizome.scheduler.placement.LoadHistory;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPlanner;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.Shards;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The deciding side of the placement protocol. A node owns a shard while nodes report that shard to
 * it.
 *
 * <pre>
 * state       event                                      next state
 * IDLE        a report arrives                           COLLECTING
 * COLLECTING  all have reported, or the takeover ends    PLANNING
 * PLANNING    a round passes: plans, and offers intents  PLANNING
 * any         the last report expires                    IDLE
 * </pre>
 *
 * <p>All state is soft: a successor rebuilds it from one round of reports. A shard has several
 * owners during a partition. That is safe because a node reports a shard to one owner at a time,
 * and an owner unloads only if the copies that are reported to it meet the minimum.
 *
 * <p>A node that rests or is behind a metered link sends a standing report, which lasts until its
 * next one. The owner asks such a node to report when it has an intent for it, and before it counts
 * on its copy to unload another. The node in turn unloads nothing while a former owner behind a
 * metered link may count on it.
 *
 * <p>Not thread-safe.
 */
public final class ShardOwner {
  /** The most intents of one shard in one answer. */
  private static final int MAX_INTENTS = 8;

  /**
   * The number of rounds in which a model's intents may be declined before they become
   * unconditional.
   */
  private static final int MAX_CONFLICTS = 12;

  /** The rounds between two requests for a report across a metered link. */
  private static final int ASK_ROUNDS = 10;

  private final PlacementView view;
  private final PlacementPolicy policy;
  private final SortedMap<Integer, Shard> shards = new TreeMap<>();

  /** The nodes whose new report is wanted, each with the rounds that have passed since. */
  private final SortedMap<NodeId, Integer> wanted = new TreeMap<>();

  private long roundNanos;

  /**
   * The answer to a report.
   *
   * @param attempts the unfinished loads of the reported shards
   * @param standing true if the owner keeps the report until the next one
   */
  public record Answer(List<Move> intents, List<LoadHistory.Attempt> attempts, boolean standing) {}

  private record Lease(NodeReport report, long renewedNanos, ReportTerm term) {}

  /** The n-th unload of a version for a reason. Its node may differ from plan to plan. */
  private record Unload(VersionKey key, Move.Reason reason, int ordinal) {}

  /** An owner without shards. */
  public ShardOwner(PlacementView view, PlacementPolicy policy) {
    this.view = view;
    this.policy = policy;
  }

  /** Takes a node's report and returns its intents. An intent that is lost is planned again. */
  public Answer onReport(long nowNanos, NodeId from, Shards reported, NodeReport report) {
    return onReport(nowNanos, from, reported, report, ReportTerm.ROUND);
  }

  /** Takes a report that may be a standing one. */
  public Answer onReport(
      long nowNanos, NodeId from, Shards reported, NodeReport report, ReportTerm term) {
    wanted.remove(from);
    shards.values().stream()
        .filter(shard -> !reported.has(shard.number) && shard.hasStandingReport(from))
        .forEach(shard -> shard.leases.remove(from));
    List<Shard> owned =
        IntStream.range(0, Shards.COUNT)
            .filter(reported::has)
            .mapToObj(number -> shards.computeIfAbsent(number, Shard::new))
            .toList();
    List<Move> intents = new ArrayList<>();
    owned.forEach(shard -> intents.addAll(shard.onReport(nowNanos, from, report)));
    // Intents count as begun until the node's next report tells their outcome.
    Lease lease = new Lease(report.during(intents), nowNanos, term);
    owned.forEach(shard -> shard.leases.put(from, lease));
    return new Answer(
        intents,
        owned.stream()
            .flatMap(shard -> shard.guard.attempts().stream())
            .filter(attempt -> term != ReportTerm.METERED || isWorthTelling(from, attempt))
            .toList(),
        term.isStanding());
  }

  /**
   * True if a node behind a metered link should remember a load. It reports often while it knows of
   * a running one, so it would otherwise pay for as long as any ship of a fleet loads.
   */
  private boolean isWorthTelling(NodeId node, LoadHistory.Attempt attempt) {
    return attempt.crashed() || attempt.node().equals(node) || !view.isMetered(attempt.node());
  }

  /**
   * Plans for the owned shards. The driver calls this once a round.
   *
   * @return the nodes to ask for a report, with {@link PlacementAgent#onReportWanted}
   */
  public List<NodeId> onRound(long nowNanos) {
    roundNanos = PlacementTiming.roundNanos(view.membership());
    wanted.replaceAll((node, rounds) -> rounds + 1);
    for (Shard shard : shards.values()) {
      shard
          .leases
          .entrySet()
          .removeIf(held -> hasExpired(nowNanos, held.getKey(), held.getValue()));
    }
    shards.values().removeIf(shard -> shard.leases.isEmpty());
    shards.values().forEach(Shard::askSuspectedNodes);
    wanted
        .keySet()
        .removeIf(
            node -> shards.values().stream().noneMatch(shard -> shard.hasStandingReport(node)));
    shards.values().forEach(shard -> shard.plan(nowNanos));
    return wanted.entrySet().stream()
        .filter(node -> node.getValue() % ASK_ROUNDS == 0 || isResting(node.getKey()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** True if no move is planned and no peer's report is due, so that the driver may skip rounds. */
  public boolean canSleep() {
    return wanted.isEmpty() && shards.values().stream().allMatch(Shard::isSettled);
  }

  /** Extends the lease of this node's own report, which each skipped round would have renewed. */
  public void skipRounds(int skipped) {
    for (Shard shard : shards.values()) {
      shard.leases.computeIfPresent(
          view.membership().self(),
          (self, lease) ->
              new Lease(lease.report(), lease.renewedNanos() + skipped * roundNanos, lease.term()));
    }
  }

  private boolean isResting(NodeId node) {
    return shards.values().stream()
        .map(shard -> shard.leases.get(node))
        .anyMatch(lease -> lease != null && lease.term() == ReportTerm.RESTING);
  }

  /**
   * A standing report also ends with its node's process, or if the node ignores requests. A resting
   * node that is suspected has one round to answer.
   */
  private boolean hasExpired(long nowNanos, NodeId node, Lease lease) {
    boolean old = isOlder(nowNanos, lease, lease.term().leaseRounds());
    if (old || !lease.term().isStanding()) {
      return old;
    }
    int answerRounds = isSuspectedAtRest(node, lease) ? 0 : lease.term().freshRounds;
    int epoch = lease.report().history().bootEpoch();
    return wanted.getOrDefault(node, 0) > answerRounds
        || view.membership().member(node).map(LoadHistory::bootEpochOf).orElse(epoch) > epoch;
  }

  /** Suspicions are common across a metered link, so there only the node's death counts. */
  private boolean isSuspectedAtRest(NodeId node, Lease lease) {
    return lease.term() == ReportTerm.RESTING
        && view.membership().member(node).map(Member::status).orElse(null) != Member.Status.ALIVE;
  }

  private boolean isOlder(long nowNanos, Lease lease, int rounds) {
    return nowNanos - lease.renewedNanos() > rounds * roundNanos;
  }

  private final class Shard {
    private final int number;
    private final CrashGuard guard = new CrashGuard();
    private final Map<NodeId, Lease> leases = new LinkedHashMap<>();
    private final Map<NodeId, List<Move>> offers = new LinkedHashMap<>();
    private final Map<VersionKey, Integer> attempts = new LinkedHashMap<>();
    private Map<Unload, Integer> unloadRounds = new LinkedHashMap<>();
    private long rounds;
    private long plannedNanos;

    Shard(int number) {
      this.number = number;
    }

    List<Move> onReport(long nowNanos, NodeId from, NodeReport report) {
      List<Move> offered = offers.remove(from);
      List<Move> intents =
          offered == null || nowNanos - plannedNanos > 2 * roundNanos ? List.of() : offered;
      Lease last = leases.get(from);
      guard.onReport(
          from,
          last == null ? null : last.report(),
          report.withHistory(report.history().only(this::has)),
          intents);
      for (Replica replica : report.replicas()) {
        if (replica.state() == Replica.State.LOADING) {
          attempts.remove(replica.key());
        }
      }
      return intents;
    }

    void askSuspectedNodes() {
      leases.forEach((node, lease) -> {
        if (isSuspectedAtRest(node, lease)) {
          wanted.putIfAbsent(node, 0);
        }
      });
    }

    boolean isSettled() {
      NodeId self = view.membership().self();
      return rounds > PlacementTiming.TAKEOVER_ROUNDS
          && offers.isEmpty()
          && unloadRounds.isEmpty()
          && guard.attempts().stream().allMatch(LoadHistory.Attempt::crashed)
          && leases.keySet().stream()
              .allMatch(node -> node.equals(self) || hasStandingReport(node));
    }

    boolean hasStandingReport(NodeId node) {
      Lease lease = leases.get(node);
      return lease != null && lease.term().isStanding();
    }

    private boolean has(String model) {
      return Shards.of(model) == number;
    }

    void plan(long nowNanos) {
      guard.onRound(view.membership());
      offers.clear();
      plannedNanos = nowNanos;
      Map<NodeId, NodeReport> reports = new LinkedHashMap<>();
      leases.forEach((node, lease) -> reports.put(node, lease.report()));
      // Earlier shards have planned in this round, and their offers take resources too.
      for (Shard earlier : shards.headMap(number).values()) {
        earlier.offers.forEach((node, moves) ->
            reports.computeIfPresent(node, (same, report) -> report.during(moves)));
      }
      List<PlacementNode> nodes = PlacementNode.of(view, reports, this::has);
      if (++rounds <= PlacementTiming.TAKEOVER_ROUNDS
          && (nodes.size() == 1 || !nodes.stream().allMatch(PlacementNode::reporting))) {
        return;
      }
      List<Move> moves = guard.admit(PlacementPlanner.plan(nodes, view, policy).moves(), nodes);
      offerUnloads(moves.stream().filter(move -> move.action() == Move.Action.UNLOAD).toList());
      offerAdditions(moves.stream().filter(move -> move.action() != Move.Action.UNLOAD).toList());
    }

    private void offerAdditions(List<Move> additions) {
      Set<VersionKey> offered = new TreeSet<>();
      for (Move move : additions) {
        boolean starved = attempts.getOrDefault(move.key(), 0) >= MAX_CONFLICTS;
        if (offer(starved ? move.unconditional() : move)) {
          offered.add(move.key());
        }
      }
      offered.forEach(key -> attempts.merge(key, 1, Integer::sum));
      if (rounds % PlacementTiming.SURPLUS_ROUNDS == 0) {
        attempts.clear();
      }
    }

    private void offerUnloads(List<Move> unloads) {
      Map<Unload, Integer> agreed = new LinkedHashMap<>();
      Map<VersionKey, Integer> ordinals = new LinkedHashMap<>();
      for (Move move : unloads) {
        Unload unload =
            new Unload(move.key(), move.reason(), ordinals.merge(move.key(), 1, Integer::sum));
        int age = unloadRounds.getOrDefault(unload, 0) + 1;
        boolean optional =
            move.reason() == Move.Reason.SURPLUS || move.reason() == Move.Reason.SUPERSEDED;
        agreed.put(unload, age);
        if (age > (optional ? PlacementTiming.SURPLUS_ROUNDS : PlacementTiming.UNLOAD_ROUNDS)
            && confirmCopies(move)) {
          offer(move);
        }
      }
      unloadRounds = agreed;
    }

    /** Asks for the reports of a model's copies that are too old. Returns true if none is. */
    private boolean confirmCopies(Move unload) {
      String model = unload.key().model();
      Predicate<NodeId> countedOn = countedOnBy(unload);
      boolean confirmed = true;
      for (Map.Entry<NodeId, Lease> held : leases.entrySet()) {
        if (isOlder(plannedNanos, held.getValue(), held.getValue().term().freshRounds)
            && held.getValue().report().replicas().stream()
                .anyMatch(copy -> copy.key().model().equals(model) && copy.state().isServed())
            && countedOn.test(held.getKey())) {
          wanted.putIfAbsent(held.getKey(), 0);
          confirmed = false;
        }
      }
      return confirmed;
    }

    /**
     * Tests whether an unload may count on a node's copy. Under a per-site quota, only its own
     * site's count.
     */
    private Predicate<NodeId> countedOnBy(Move unload) {
      MembershipView members = view.membership();
      Member member = members.member(unload.node()).orElse(null);
      if (member == null) {
        return node -> true;
      }
      Place place = view.place(member);
      boolean perSite =
          policy
              .rule(unload.key().model())
              .filter(rule -> rule.isPerSite(PlacementNode.labels(member.state().labels(), place)))
              .isPresent();
      return node ->
          !perSite
              || members
                  .member(node)
                  .filter(other -> view.place(other).site().equals(place.site()))
                  .isPresent();
    }

    private boolean offer(Move move) {
      if (hasStandingReport(move.node())) {
        wanted.putIfAbsent(move.node(), 0);
      }
      List<Move> intents = offers.computeIfAbsent(move.node(), node -> new ArrayList<>());
      return intents.size() < MAX_INTENTS && intents.add(move);
    }
  }
}
