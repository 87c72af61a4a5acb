// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.mesh.link.LinkProfile;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Decides when the paths to one peer may be probed. Not thread-safe. */
final class ProbeSchedule {
  private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The least time between two probes of a path, unless two round trips take longer. */
  private static final long MIN_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The head start of each probe over the next, as in RFC 8305. */
  private static final long HEAD_START_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A probe costs kilobytes, so a metered link has longer pauses. */
  private static final int METERED_FACTOR = 4;

  private static final int METERED_GAP_FACTOR = 20;

  private final Map<PeerPath, Turn> turns = new HashMap<>();

  /** All detours share a pause as well, because a large mesh never runs out of untried ones. */
  private final Turn detours;

  private int detourProbes;
  private long latestStartNanos;

  private static final class Turn {
    int running;
    long dueNanos;
    long pauseNanos;
    long earliestNanos;

    /** True if news has come since the last probe began, so the next need not wait for its end. */
    boolean hastened;

    Turn(long nowNanos) {
      dueNanos = nowNanos;
      earliestNanos = nowNanos;
    }

    void pause(long nowNanos, LinkProfile link) {
      long maxNanos = MAX_PAUSE_NANOS * (link.isMetered() ? METERED_FACTOR : 1);
      pauseNanos = new Backoff(MIN_PAUSE_NANOS, maxNanos).next(pauseNanos);
      dueNanos = nowNanos + pauseNanos;
    }
  }

  ProbeSchedule(long nowNanos) {
    detours = new Turn(nowNanos);
    latestStartNanos = nowNanos;
  }

  /** Returns the time until a path may be probed; {@link Long#MAX_VALUE} while its probe runs. */
  long nanosUntilDue(long nowNanos, PeerPath path, boolean isDetour, LinkProfile link) {
    Turn turn = turns.computeIfAbsent(path, first -> new Turn(nowNanos));
    if (turn.running > 0 && !turn.hastened) {
      return Long.MAX_VALUE;
    }
    long nanos =
        Math.max(turn.earliestNanos - nowNanos, turn.hastened ? 0 : turn.dueNanos - nowNanos);
    if (turn.running == 0 && turns.values().stream().anyMatch(other -> other.running > 0)) {
      Duration headStart = Duration.ofNanos(HEAD_START_NANOS + 2 * link.rttNanos());
      nanos =
          Math.max(
              nanos,
              latestStartNanos
                  + (link.isMetered() ? link.allow(headStart) : headStart).toNanos()
                  - nowNanos);
    }
    return isDetour ? Math.max(nanos, detours.dueNanos - nowNanos) : nanos;
  }

  void onStarted(long nowNanos, PeerPath path, boolean isDetour, LinkProfile link) {
    Turn turn = Objects.requireNonNull(turns.get(path));
    // A repeated probe takes no head start, or the paths after it would never get their turn. Nor
    // does the one that asks the peer to dial, since it shares the link of the direct paths.
    if (turn.running++ == 0 && (path.isDirect() || isDetour)) {
      latestStartNanos = nowNanos;
    }
    turn.hastened = false;
    long gapNanos = MIN_GAP_NANOS * (link.isMetered() ? METERED_GAP_FACTOR : 1);
    turn.earliestNanos = nowNanos + Math.max(gapNanos, 2 * link.rttNanos());
    if (isDetour && ++detourProbes % PathRanking.MAX_RELAYS == 0) {
      detours.pause(nowNanos, link);
    }
  }

  /** A success does not shorten the pause, so a path that keeps failing is taken back slowly. */
  void onEnded(long nowNanos, PeerPath path, boolean passed, LinkProfile link) {
    Turn turn = turns.get(path);
    if (turn != null && turn.running > 0) {
      turn.running--;
      if (!passed) {
        turn.pause(nowNanos, link);
      }
    }
  }

  /** Ends the pauses of some paths, because there is news about them. */
  void hasten(Predicate<PeerPath> paths) {
    turns.forEach((path, turn) -> turn.hastened |= paths.test(path));
  }

  /** Ends all pauses, because the path in use has failed. */
  void hastenAll(long nowNanos) {
    hasten(path -> true);
    detours.dueNanos = nowNanos;
    detourProbes = 0;
  }

  /** Forgets the other paths, unless their probes still run. */
  void retain(Predicate<PeerPath> paths) {
    turns
        .entrySet()
        .removeIf(entry -> entry.getValue().running == 0 && !paths.test(entry.getKey()));
  }
}
