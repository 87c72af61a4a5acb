// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Counts how often a running node declares another running node dead, and measures the time until
 * refutation.
 */
final class FalseDeaths implements Population.Watch {
  private final Population population;
  private final IntPredicate counted;
  private final Map<Pair, Death> open = new LinkedHashMap<>();
  private final List<Double> refutedSeconds = new ArrayList<>();
  private long count;

  private record Pair(int observer, int subject) {}

  private record Death(SimNode observer, long atNanos) {}

  /** Starts counting among the nodes whose numbers match the predicate. */
  FalseDeaths(Population population, IntPredicate counted) {
    this.population = population;
    this.counted = counted;
    population.watch(this);
  }

  @Override
  public void onEvent(int observer, int subject, SwimEvent event) {
    Pair pair = new Pair(observer, subject);
    if (event instanceof SwimEvent.Died
        && population.isRunning(subject)
        && counted.test(observer)
        && counted.test(subject)) {
      count++;
      open.put(pair, new Death(population.node(observer), population.nowNanos()));
    } else if (event instanceof SwimEvent.Joined) {
      Death death = open.remove(pair);
      if (death != null && isHeld(pair, death)) {
        refutedSeconds.add((population.nowNanos() - death.atNanos()) / 1e9);
      }
    }
  }

  long count() {
    return count;
  }

  /** Returns the duration of each refuted false death, in order of refutation. */
  List<Double> refutedSeconds() {
    return List.copyOf(refutedSeconds);
  }

  /** Counts the unrefuted false deaths older than the limit whose two nodes are still running. */
  long standing(Duration longerThan) {
    long before = population.nowNanos() - longerThan.toNanos();
    return open.entrySet().stream()
        .filter(e -> e.getValue().atNanos() < before && isHeld(e.getKey(), e.getValue()))
        .count();
  }

  private boolean isHeld(Pair pair, Death death) {
    return population.isRunning(pair.observer())
        && population.isRunning(pair.subject())
        && population.node(pair.observer()) == death.observer();
  }
}
