// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The durable state of a rollout. {@link #merge} is commutative, associative and idempotent, so
 * nodes agree once they have heard of the same decisions, in any order.
 *
 * @param passed the number of waves that have passed
 * @param wave the index of the latest wave that has begun; those from {@code passed} on are on
 *     trial
 * @param reason the reason for the latest step
 * @param hostSites the listed sites that were seen to serve the model after their wave began
 */
public record RolloutProgress(
    Phase phase, int passed, int wave, String reason, SortedSet<String> hostSites) {
  /** The state of a new rollout. */
  public static final RolloutProgress START =
      new RolloutProgress(Phase.RUNNING, 0, 0, "", new TreeSet<>());

  private static final int MAX_REASON_CHARACTERS = 500;
  private static final Comparator<RolloutProgress> ORDER =
      Comparator.comparing(RolloutProgress::phase)
          .thenComparingInt(RolloutProgress::passed)
          .thenComparingInt(RolloutProgress::wave)
          .thenComparing(RolloutProgress::reason);

  /** A later phase wins a merge, so a failure on one side of a partition reverts both sides. */
  public enum Phase {
    RUNNING,
    COMPLETED,
    REVERTED
  }

  /** The state of one wave. */
  public enum WaveState {
    WAITING,
    TRIAL,
    PROMOTED,
    REVERTED
  }

  public RolloutProgress {
    if (passed < 0 || wave < passed) {
      throw new IllegalArgumentException(
          passed + " waves cannot have passed before wave index " + wave);
    }
    reason = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARACTERS));
    hostSites = Collections.unmodifiableSortedSet(new TreeSet<>(hostSites));
  }

  /** The state of the wave with that index. */
  public WaveState stateOf(int index) {
    if (phase == Phase.REVERTED) {
      return WaveState.REVERTED;
    }
    if (phase == Phase.COMPLETED || index < passed) {
      return WaveState.PROMOTED;
    }
    return index <= wave ? WaveState.TRIAL : WaveState.WAITING;
  }

  /** Returns this state with a verdict. */
  public RolloutProgress end(Phase verdict, String why) {
    return new RolloutProgress(verdict, passed, wave, why, hostSites);
  }

  RolloutProgress beginNextWave(int nowPassed, String why) {
    return new RolloutProgress(phase, nowPassed, wave + 1, why, hostSites);
  }

  RolloutProgress merge(RolloutProgress other) {
    return ORDER.compare(this, other) >= 0
        ? addHostSites(other.hostSites)
        : other.addHostSites(hostSites);
  }

  RolloutProgress addHostSites(Collection<String> sites) {
    SortedSet<String> all = new TreeSet<>(hostSites);
    all.addAll(sites);
    return new RolloutProgress(phase, passed, wave, reason, all);
  }
}
