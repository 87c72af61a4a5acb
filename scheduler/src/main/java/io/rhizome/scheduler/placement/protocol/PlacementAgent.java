// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.LoadHistory;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.Shards;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The reporting side of the placement protocol, which every node runs.
 *
 * <p>Each round the agent reports each shard to the first living node of the best {@linkplain
 * PlacementView#dutyRank rank} in the shard's rendezvous order, and hands the intents in the answer
 * to {@link IntentRunner}. It keeps one state for each owner:
 *
 * <pre>
 * state    event                                 next state
 * IDLE     a round begins: sends a report        WAITING
 * WAITING  the answer arrives within the lease   IDLE
 * WAITING  the call fails, or the lease expires  SILENT: the next node in order takes over
 * SILENT   a probe without shards is answered    IDLE
 * </pre>
 *
 * <p>Across a metered link, and to all peers while it {@linkplain QuietRounds rests}, it sends only
 * the reports that {@link StandingReports} finds due.
 *
 * <p>Nodes of releases without placement fail every call, so they never own a shard. Not
 * thread-safe.
 */
public final class PlacementAgent {
  private final PlacementView view;
  private final PlacementPolicy policy;
  private final Transport transport;
  private final IntentRunner runner;
  private final SortedMap<NodeId, Call> waiting = new TreeMap<>();

  /** The owners that do not answer, each with the round of its first failure. */
  private final SortedMap<NodeId, Long> silent = new TreeMap<>();

  private final StandingReports standing = new StandingReports();
  private final QuietRounds quiet = new QuietRounds();
  private final List<LoadHistory.Attempt> attempts = new ArrayList<>();
  private long rounds;

  /**
   * A report on its way to an owner.
   *
   * @param expiresNanos the end of the lease; a later answer is ignored
   */
  public record Call(
      NodeId owner, Shards shards, NodeReport report, long expiresNanos, ReportTerm term) {}

  /** Carries reports to owners, this node included. */
  @FunctionalInterface
  public interface Transport {
    /**
     * Sends a report without blocking. Later the driver calls {@link PlacementAgent#onAnswer} or
     * {@link PlacementAgent#onFailure}, or neither if a message is lost.
     */
    void send(Call call);
  }

  /** An agent that has not reported yet. */
  public PlacementAgent(
      PlacementView view, PlacementPolicy policy, Transport transport, IntentRunner runner) {
    this.view = view;
    this.policy = policy;
    this.transport = transport;
    this.runner = runner;
  }

  /** Reports to the owners. The driver calls this once a round. */
  public void onRound(long nowNanos) {
    rounds++;
    runner.onRound();
    waiting.values().stream()
        .filter(call -> nowNanos - call.expiresNanos() >= 0)
        .toList()
        .forEach(this::onFailure);
    NodeReport report = report();
    quiet.onRound(view.membership(), report);
    SortedMap<NodeId, Shards> recipients = recipients(view.membership());
    standing.onRound(rounds, recipients.keySet());
    recipients.forEach((owner, shards) -> send(nowNanos, owner, shards, report));
  }

  /** Notes that an owner wants a new report in place of the standing one. */
  public void onReportWanted(NodeId owner) {
    standing.forget(owner);
    quiet.reset();
  }

  /** Ends the rest, so that the owners plan the new policy with fresh reports. */
  public void onPolicyChange() {
    quiet.reset();
  }

  /** True while nothing has changed for some rounds, and all owners answer. */
  public boolean isResting() {
    return quiet.isResting() && silent.isEmpty();
  }

  /** True if it rests and waits for no peer, so that the driver may skip rounds. */
  public boolean canSleep() {
    return isResting() && waiting.keySet().stream().allMatch(view.membership().self()::equals);
  }

  /** Counts rounds that were skipped, so that standing reports are repeated in time. */
  public void skipRounds(int skipped) {
    for (int i = 0; i < skipped; i++) {
      rounds++;
      runner.onRound();
    }
  }

  /** The report of this node for all models. */
  public NodeReport report() {
    int epoch = bootEpochOf(view.membership().self());
    return runner.report().withHistory(new LoadHistory(epoch, attempts));
  }

  private int bootEpochOf(NodeId node) {
    return view.membership().member(node).map(LoadHistory::bootEpochOf).orElse(0);
  }

  private void send(long nowNanos, NodeId owner, Shards shards, NodeReport report) {
    if (!waiting.containsKey(owner)) {
      NodeReport part =
          report.only(model -> shards.has(Shards.of(model)) && policy.rule(model).isPresent());
      ReportTerm term = chooseTerm(owner, shards);
      long leaseNanos = term.freshRounds * PlacementTiming.roundNanos(view.membership());
      Call call = new Call(owner, shards, part, nowNanos + leaseNanos, term);
      if (term.isStanding()) {
        if (!standing.isDue(rounds, call, bootEpochOf(owner))) {
          return;
        }
        standing.onSent(rounds, call);
      }
      standing.forget(owner);
      waiting.put(owner, call);
      transport.send(call);
    }
  }

  private ReportTerm chooseTerm(NodeId owner, Shards shards) {
    if (view.isMetered(owner)) {
      return ReportTerm.METERED;
    }
    return isResting() && !shards.equals(Shards.NONE) && !owner.equals(view.membership().self())
        ? ReportTerm.RESTING
        : ReportTerm.ROUND;
  }

  /**
   * The owners with their shards, and in some rounds the silent nodes that rank before them. A
   * former owner gets one report without shards, which ends that of this node's rest.
   */
  private SortedMap<NodeId, Shards> recipients(MembershipView membership) {
    SortedSet<NodeId> living = new TreeSet<>();
    membership.members().values().stream()
        .filter(member -> member.status() == Member.Status.ALIVE)
        .forEach(member -> living.add(member.id()));
    silent.keySet().retainAll(living);
    living.removeAll(silent.keySet());
    living.add(membership.self());
    SortedMap<NodeId, Shards> recipients = new TreeMap<>();
    // All models share a power budget, so a single owner has to spend it.
    boolean singleOwner = hasPowerBudget(membership);
    for (int shard = 0; shard < Shards.COUNT; shard++) {
      Comparator<NodeId> order =
          Comparator.comparingInt(view::dutyRank)
              .thenComparing(Shards.succession(singleOwner ? 0 : shard));
      NodeId owner = Collections.min(living, order);
      recipients.put(owner, recipients.getOrDefault(owner, Shards.NONE).with(shard));
      if (rounds % PlacementTiming.PROBE_ROUNDS == 0) {
        silent.keySet().stream()
            .filter(node -> order.compare(node, owner) < 0 && isProbedNow(node))
            .forEach(node -> recipients.putIfAbsent(node, Shards.NONE));
      }
    }
    standing.restingOwners().stream()
        .filter(node -> living.contains(node))
        .forEach(node -> recipients.putIfAbsent(node, Shards.NONE));
    return recipients;
  }

  /** Across a metered link, probes become rare once a node has been silent for long. */
  private boolean isProbedNow(NodeId node) {
    return !view.isMetered(node)
        || rounds - silent.getOrDefault(node, rounds) <= PlacementTiming.SURPLUS_ROUNDS
        || rounds % PlacementTiming.STANDING_REPEAT_ROUNDS == 0;
  }

  private boolean hasPowerBudget(MembershipView membership) {
    return membership.members().values().stream()
        .filter(member -> member.status().usable())
        .map(member -> view.place(member).site())
        .distinct()
        .anyMatch(site -> view.site(site).hasPowerBudget());
  }

  /** Takes an owner's answer. Ignores intents for models that this node's policy does not place. */
  public void onAnswer(long nowNanos, Call call, ShardOwner.Answer answer) {
    if (nowNanos - call.expiresNanos() >= 0 || !waiting.remove(call.owner(), call)) {
      return;
    }
    silent.remove(call.owner());
    Predicate<LoadHistory.Attempt> answered =
        attempt -> call.shards().has(Shards.of(attempt.key().model()));
    attempts.removeIf(answered);
    answer.attempts().stream()
        .filter(answered)
        .limit(LoadHistory.MAX_ATTEMPTS - attempts.size())
        .forEach(attempts::add);
    List<Move> intents = answer.intents();
    if (answer.standing() && intents.isEmpty()) {
      standing.onKept(rounds, call, bootEpochOf(call.owner()));
    }
    if (intents.isEmpty()
        || !call.shards().equals(recipients(view.membership()).get(call.owner()))) {
      return;
    }
    quiet.reset();
    for (Move intent : intents) {
      String model = intent.key().model();
      boolean counted =
          intent.action() == Move.Action.UNLOAD
              && standing.isCountedByAnother(call.owner(), Shards.of(model));
      if (call.shards().has(Shards.of(model))
          && !counted
          && policy.rule(model).filter(rule -> permits(rule, intent)).isPresent()) {
        runner.offer(intent);
      }
    }
    // The owner's next plan should know which intents were declined.
    send(nowNanos, call.owner(), call.shards(), report());
  }

  /** Checks an intent again, because the owner's policy may be older than this node's. */
  private boolean permits(PlacementRule rule, Move intent) {
    MembershipView membership = view.membership();
    return intent.action() == Move.Action.UNLOAD
        || membership
            .member(membership.self())
            .filter(self -> {
              Place place = view.place(self);
              return rule.routes().checkRun(place) == null
                  && rule.nodes().test(PlacementNode.labels(self.state().labels(), place));
            })
            .isPresent();
  }

  /** Notes that an owner refused a report or could not be reached. */
  public void onFailure(Call call) {
    if (waiting.remove(call.owner(), call)) {
      silent.putIfAbsent(call.owner(), rounds);
    }
  }
}
