// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks other nodes for their policy until {@link BootstrapDecision} decides. On {@code thread}
 * only.
 */
final class BootstrapProbe {
  private static final Logger log = LoggerFactory.getLogger(BootstrapProbe.class);
  private static final int MAX_ASKED = 16;
  private static final long RETRY_MILLIS = 100;
  private static final long STRANDED_MILLIS = TimeUnit.SECONDS.toMillis(15);

  private final EpochExchange exchange;
  private final Supplier<MembershipView> membership;
  private final ScheduledExecutorService thread;
  private final Outcome outcome;
  private final LongSupplier nanoTime;
  private BootstrapDecision decision;
  private boolean running;
  private long startedNanos;

  /**
   * The callbacks of a probe.
   *
   * @param moot whether this node has meanwhile obtained a policy elsewhere
   * @param found bootstraps a new policy
   * @param follow follows the voters that other nodes reported
   * @param exists records that the mesh has a policy, so that no later run founds one
   */
  record Outcome(
      BooleanSupplier moot, Runnable found, Consumer<SortedSet<NodeId>> follow, Runnable exists) {}

  BootstrapProbe(
      BootstrapDecision decision,
      EpochExchange exchange,
      Supplier<MembershipView> membership,
      ScheduledExecutorService thread,
      LongSupplier nanoTime,
      Outcome outcome) {
    this.decision = decision;
    this.exchange = exchange;
    this.membership = membership;
    this.thread = thread;
    this.nanoTime = nanoTime;
    this.outcome = outcome;
  }

  /** Starts polling, unless it is already running. */
  void start() {
    if (!running) {
      running = true;
      startedNanos = nanoTime.getAsLong();
      queryPeers();
    }
  }

  private void queryPeers() {
    if (outcome.moot().getAsBoolean()) {
      running = false;
      return;
    }
    List<NodeId> usable = new ArrayList<>();
    membership.get().members().values().stream()
        .filter(member -> member.status().usable() && !member.id().equals(decision.self()))
        .limit(MAX_ASKED)
        .forEach(member -> usable.add(member.id()));
    var _ =
        exchange
            .askAll(usable)
            .thenAcceptAsync(answers -> onAnswers(usable.size(), answers), thread);
  }

  private void onAnswers(int asked, List<PeerPolicy> answers) {
    if (decision.neverHadPolicy() && answers.stream().anyMatch(peer -> peer.version() > 0)) {
      decision = new BootstrapDecision(decision.self(), false, decision.hasPeers());
      outcome.exists().run();
    }
    BootstrapDecision.Verdict verdict =
        decision.decide(nanoTime.getAsLong() - startedNanos, asked, answers);
    switch (verdict) {
      case BootstrapDecision.Verdict.Found _ -> {
        running = false;
        outcome.found().run();
      }
      case BootstrapDecision.Verdict.Follow follow -> {
        log.warn("policy has voters already: this node follows them and founds nothing");
        running = false;
        outcome.follow().accept(follow.voters());
      }
      case BootstrapDecision.Verdict.Stranded stranded -> {
        log.error("{}", stranded.why());
        retryAfter(STRANDED_MILLIS);
      }
      default -> retryAfter(RETRY_MILLIS);
    }
  }

  private void retryAfter(long millis) {
    var _ = thread.schedule(this::queryPeers, millis, TimeUnit.MILLISECONDS);
  }
}
