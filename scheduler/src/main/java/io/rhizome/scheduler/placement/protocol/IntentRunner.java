// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import io.rhizome.gossip.Backoff;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Accepts or declines the intents for one node, and tracks them until they end.
 *
 * <p>Owners plan independently, so several may choose the same idle node. The node declines an
 * intent if it has more copies than the owner assumed, and the owner plans again with the next
 * report. This optimistic concurrency prevents a herd without a lock.
 *
 * <p>Not thread-safe.
 */
public final class IntentRunner {
  /** The most intents that a node works on. */
  static final int MAX_RUNNING = 16;

  /** The share by which a node's copies may exceed the owner's assumption. */
  private static final double TOLERANCE = 0.125;

  private static final int MAX_FAILURES = 256;
  private static final Backoff PAUSE_ROUNDS = new Backoff(10, 600);

  private final Host host;
  private final Map<VersionKey, Move> running = new LinkedHashMap<>();
  private final Map<VersionKey, FailedIntent> failures = new LinkedHashMap<>();
  private long round;
  private long progressRound;

  /** The models of this node. No method throws or waits for a load. */
  public interface Host {
    /** The node's resources, copies and demand now. */
    NodeReport measure();

    /** Begins a move. Later the driver calls {@link IntentRunner#onEnded} exactly once. */
    void begin(Move intent);
  }

  private record FailedIntent(Move intent, String error, long sinceRound, int rounds) {}

  /** A runner without intents. */
  public IntentRunner(Host host) {
    this.host = host;
  }

  /** The node's state, including the intents that run or have failed. */
  public NodeReport report() {
    NodeReport report = host.measure();
    for (FailedIntent failure : failures.values()) {
      if (round - failure.sinceRound() < failure.rounds()) {
        report = withFailure(report, failure.intent(), failure.error());
      }
    }
    boolean stalled = round - progressRound > PlacementTiming.STALL_ROUNDS;
    for (Move intent : running.values()) {
      report =
          stalled && intent.action() != Move.Action.UNLOAD
              ? withFailure(report, intent, "the load makes no progress")
              : report.during(intent);
    }
    return report;
  }

  private static NodeReport withFailure(NodeReport report, Move intent, String error) {
    Replica held =
        report
            .replica(intent.key())
            .orElse(Replica.idle(intent.key(), Replica.State.FAILED, false, intent.profile()));
    return held.state() == Replica.State.READY
        ? report
        : report.with(
            new Replica(held.key(), held.state(), held.pinned(), held.profile(), 0, 0, error));
  }

  void onRound() {
    round++;
    if (running.isEmpty()) {
      onProgress();
    }
  }

  /** Begins an intent unless the node has changed since the owner planned it. */
  void offer(Move intent) {
    if (running.size() < MAX_RUNNING
        && !running.containsKey(intent.key())
        && isCurrent(intent, report())) {
      running.put(intent.key(), intent);
      host.begin(intent);
    }
  }

  private static boolean isCurrent(Move intent, NodeReport now) {
    Optional<Replica> replica = now.replica(intent.key());
    if (intent.action() == Move.Action.UNLOAD) {
      return replica.filter(held -> held.state().isServed() && !held.pinned()).isPresent();
    }
    return !now.draining()
        && now.copies() <= intent.assumedCopies() * (1 + TOLERANCE)
        && replica.filter(Replica::isDeclined).isEmpty()
        && replica.map(Replica::failure).orElse("").isEmpty();
  }

  /** Renews the leases of all running intents, which wait for each other. */
  public void onProgress() {
    progressRound = round;
  }

  /**
   * Ends an intent. After a failure the node takes no copy of that version for a time that doubles.
   *
   * @param error null after success
   */
  public void onEnded(Move intent, @Nullable String error) {
    onProgress();
    running.remove(intent.key());
    FailedIntent last = failures.remove(intent.key());
    if (error != null) {
      int rounds = (int) PAUSE_ROUNDS.next(last == null ? 0 : last.rounds());
      failures.put(intent.key(), new FailedIntent(intent, error, round, rounds));
      if (failures.size() > MAX_FAILURES) {
        failures.remove(failures.keySet().iterator().next());
      }
    }
  }
}
