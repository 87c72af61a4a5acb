// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/**
 * The durable state of a rollout. {@link #merge} is commutative, associative and idempotent, so
 * nodes agree once they have heard of the same decisions, in any order.
 *
 * @param passed the number of waves that have passed
 * @param wave the index of the latest wave whose turn has come; those from {@code passed} on are on
 *     trial
 * @param reason the reason for the latest step
 * @param hostSites the listed sites that were seen to serve the model after their wave began
 * @param outcomes the reason why each wave ended, by its index
 */
public record RolloutProgress(
    Phase phase,
    int passed,
    int wave,
    String reason,
    SortedSet<String> hostSites,
    SortedMap<Integer, String> outcomes) {
  /** The state of a new rollout. */
  public static final RolloutProgress START =
      new RolloutProgress(Phase.RUNNING, 0, 0, "", new TreeSet<>());

  static final String SKIPPED = "was skipped";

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
    reason = shorten(reason);
    outcomes = new TreeMap<>(outcomes);
    outcomes.replaceAll((index, outcome) -> shorten(outcome));
    outcomes = Collections.unmodifiableSortedMap(outcomes);
    hostSites = Collections.unmodifiableSortedSet(new TreeSet<>(hostSites));
  }

  /** Creates a state in which no wave has an outcome. */
  public RolloutProgress(
      Phase phase, int passed, int wave, String reason, SortedSet<String> hostSites) {
    this(phase, passed, wave, reason, hostSites, new TreeMap<>());
  }

  private static String shorten(String text) {
    return text.substring(0, Math.min(text.length(), MAX_REASON_CHARACTERS));
  }

  /** True if the wave with that index ended for lack of requests. */
  public boolean wasSkipped(int index) {
    return outcomes.getOrDefault(index, "").startsWith(describe(index, SKIPPED, ""));
  }

  static String describe(int index, String event, String why) {
    return "wave " + (index + 1) + " " + event + ": " + why;
  }

  WaveState stateOf(int index) {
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
    return new RolloutProgress(verdict, passed, wave, why, hostSites, outcomes);
  }

  RolloutProgress beginNextWave(int nowPassed, String why) {
    return new RolloutProgress(phase, nowPassed, wave + 1, why, hostSites, outcomes);
  }

  RolloutProgress merge(RolloutProgress other) {
    return ORDER.compare(this, other) >= 0
        ? addHostSites(other.hostSites).addOutcomes(other.outcomes)
        : other.addHostSites(hostSites).addOutcomes(outcomes);
  }

  /** Keeps the first in the alphabet of two outcomes of a wave: failed, passed, was skipped. */
  RolloutProgress addOutcomes(Map<Integer, String> more) {
    SortedMap<Integer, String> all = new TreeMap<>(outcomes);
    more.forEach(
        (index, outcome) -> all.merge(index, outcome, BinaryOperator.minBy(String::compareTo)));
    return new RolloutProgress(phase, passed, wave, reason, hostSites, all);
  }

  RolloutProgress addHostSites(Collection<String> sites) {
    SortedSet<String> all = new TreeSet<>(hostSites);
    all.addAll(sites);
    return new RolloutProgress(phase, passed, wave, reason, all, outcomes);
  }
}
