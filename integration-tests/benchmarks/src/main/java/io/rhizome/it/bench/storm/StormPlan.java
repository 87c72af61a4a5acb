// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * The endless series of faults that a seed fixes. Each kind opens a round before any does so again.
 * Two rounds of three get a second fault, which overlaps the first.
 */
final class StormPlan implements Supplier<StormPlan.Round> {
  /** The longest outlasts a voter's replacement, and the times that the invariants allow. */
  private static final List<Integer> HOLD_SECONDS = List.of(10, 20, 35, 75);

  private final Random random;
  private final List<FaultKind> unused = new ArrayList<>();

  /**
   * One fault.
   *
   * @param variant a random number that settles the fault's details, such as a link's other end
   */
  record Strike(FaultKind kind, String host, int variant) {
    <T> T choose(List<T> choices) {
      return choices.get(variant % choices.size());
    }
  }

  /**
   * Faults that begin in their order, and end in the opposite one.
   *
   * @param hold the time for which all of them last together
   * @param calm the time without a fault that follows
   */
  record Round(List<Strike> strikes, Duration hold, Duration calm) {}

  StormPlan(long seed) {
    // Random's first numbers are much alike for neighbouring seeds.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  @Override
  public Round get() {
    if (unused.isEmpty()) {
      unused.addAll(List.of(FaultKind.values()));
    }
    Strike first = strike(unused.remove(random.nextInt(unused.size())));
    List<Strike> strikes = List.of(first);
    if (random.nextInt(3) > 0) {
      Strike second;
      do {
        second = strike(Layout.pick(List.of(FaultKind.values()), random));
      } while (!mayOverlap(first, second));
      strikes = List.of(first, second);
    }
    return new Round(
        strikes,
        Duration.ofSeconds(Layout.pick(HOLD_SECONDS, random)),
        Duration.ofSeconds(random.nextInt(5, 16)));
  }

  private Strike strike(FaultKind kind) {
    return new Strike(kind, Layout.pick(kind.hosts(), random), random.nextInt(Integer.MAX_VALUE));
  }

  /** No node gets two faults at once, so none starts on a full disk or under a wrong clock. */
  private static boolean mayOverlap(Strike first, Strike second) {
    if (first.kind() == second.kind()) {
      return false;
    }
    return switch (second.kind().target()) {
      case SURROUNDINGS -> true;
      case ANY_NODE -> first.kind().target() == FaultKind.Target.SURROUNDINGS;
      case NODE ->
          first.kind().target() == FaultKind.Target.SURROUNDINGS
              || (first.kind().target() == FaultKind.Target.NODE
                  && !first.host().equals(second.host()));
    };
  }
}
