// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNode;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Measures the detection of a crash. An observer avoids the crashed node if it considers it
 * unreachable, suspect or dead. "First" is the first time that an observer starts to do so; "all"
 * is the first time that every observer does.
 */
final class CrashWatch implements Population.Watch {
  private final Population population;
  private final int crashed;
  private final long atNanos;
  private final BitSet observers = new BitSet();
  private final BitSet avoiding = new BitSet();
  private final BitSet declaredDead = new BitSet();
  private final List<Double> deadSeconds = new ArrayList<>();
  private double avoidFirst = Double.NaN;
  private double avoidAll = Double.NaN;
  private double deadFirst = Double.NaN;
  private double deadAll = Double.NaN;

  /** Crashes the node and starts measuring. */
  CrashWatch(Population population, int crashed) {
    this.population = population;
    this.crashed = crashed;
    this.atNanos = population.nowNanos();
    population.crash(crashed);
    for (int observer : population.running()) {
      observers.set(observer);
      sampleObserver(observer);
    }
    avoidFirst = Double.NaN;
    deadFirst = Double.NaN;
    deadSeconds.clear();
    population.watch(this);
  }

  @Override
  public void onEvent(int observer, int subject, SwimEvent event) {
    if (subject == crashed && observers.get(observer)) {
      sampleObserver(observer);
    }
  }

  /** Stops counting an observer that has crashed itself. */
  @Override
  public void crashed(int number) {
    observers.clear(number);
    avoiding.clear(number);
    declaredDead.clear(number);
  }

  /** Stops measuring, for example before the node restarts. */
  void end() {
    population.unwatch(this);
  }

  /** Returns the time until the first observer avoided the node, or NaN if none did. */
  double avoidFirstSeconds() {
    return avoidFirst;
  }

  /** Returns the time until all observers avoided the node, or NaN if that never happened. */
  double avoidAllSeconds() {
    return avoidAll;
  }

  /** Returns the time until the first observer declared the node dead, or NaN if none did. */
  double deadFirstSeconds() {
    return deadFirst;
  }

  /**
   * Returns the time until all observers considered the node dead, or NaN if that never happened.
   */
  double deadAllSeconds() {
    return deadAll;
  }

  /** Returns the times at which observers declared the node dead, in ascending order. */
  List<Double> deadSeconds() {
    return List.copyOf(deadSeconds);
  }

  private void sampleObserver(int observer) {
    SimNode node = population.node(observer);
    SimNode subject = population.node(crashed);
    Status status = node.statusOf(subject);
    boolean dead = status != Status.ALIVE && status != Status.SUSPECT;
    boolean avoided =
        status != Status.ALIVE || node.reachability(subject).equals(Reachability.NONE);
    double seconds = (population.nowNanos() - atNanos) / 1e9;
    if (dead && !declaredDead.get(observer)) {
      deadSeconds.add(seconds);
    }
    avoidFirst = firstTime(avoidFirst, avoided && !avoiding.get(observer), seconds);
    deadFirst = firstTime(deadFirst, dead && !declaredDead.get(observer), seconds);
    avoiding.set(observer, avoided);
    declaredDead.set(observer, dead);
    avoidAll = firstTime(avoidAll, avoiding.equals(observers), seconds);
    deadAll = firstTime(deadAll, declaredDead.equals(observers), seconds);
  }

  private static double firstTime(double before, boolean now, double seconds) {
    return Double.isNaN(before) && now ? seconds : before;
  }
}
