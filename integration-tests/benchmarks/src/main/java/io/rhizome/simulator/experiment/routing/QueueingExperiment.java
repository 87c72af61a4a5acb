// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.routing;

import io.rhizome.scheduler.Request;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.experiment.Experiment;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.routing.AccurateKnowledge;
import io.rhizome.simulator.routing.Antagonist;
import io.rhizome.simulator.routing.RandomStreams;
import io.rhizome.simulator.routing.RequestGenerator;
import io.rhizome.simulator.routing.RequestStatistics;
import io.rhizome.simulator.routing.RoutingMesh;
import io.rhizome.simulator.routing.RoutingPolicy;
import io.rhizome.simulator.routing.Setup;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * Validates the simulator against queueing theory. Compares the mean time in system, in mean
 * service times, with the M/M/1 and M/M/c formulas and with computed values for stale load boards.
 *
 * <p>There is one entry node, which sees the board. Servers have unbounded FIFO queues, and the
 * network has no delay.
 */
public final class QueueingExperiment implements Experiment {
  private static final double RHO = 0.9;
  private static final long SERVICE_NANOS = 1_000_000_000L;
  private static final Request REQUEST = Request.entering("m", 0, 1).once();

  /**
   * The board ages in mean service times, followed by the reference mean times in system for two
   * choices among 100 servers at utilization 0.9. The computed values agree with M. Mitzenmacher,
   * "How Useful Is Old Information?", IEEE TPDS 11(1), 2000. Random choice is M/M/1 at any age.
   */
  private static final int[] AGES = {0, 10, 20, 40};

  private static final double[] TWO_CHOICES = {2.66, 5.05, 7.02, 10.4};

  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param servers the number of servers
   * @param warmUp the warm-up duration, in mean service times
   * @param counted the measured duration per seed, in mean service times
   * @param seeds the number of seeds
   */
  public record Plan(int servers, int warmUp, int counted, int seeds) {
    /** Returns the full plan, which has a standard error of about 1% for random choice. */
    public static Plan full() {
      return new Plan(100, 1_500, 9_000, 4);
    }

    /** Returns a shorter plan for quick runs. */
    public static Plan quick() {
      return new Plan(100, 1_500, 5_000, 1);
    }
  }

  /** Creates the experiment. */
  public QueueingExperiment(Plan plan) {
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    List<Reading> readings = new ArrayList<>();
    double worst = 0;
    double random = 0;
    for (int age : AGES) {
      double found = mean(seed + age, RoutingPolicy.of("random"), plan.servers(), 1, age);
      random += found / AGES.length;
      readings.add(new Reading("random_t" + age, found));
    }
    // Random choice ignores the board, so the four runs form one M/M/1 sample.
    worst = Math.max(worst, reportError(progress, readings, "mm1", random, 1 / (1 - RHO)));
    double mmc = mean(seed, RoutingPolicy.of("random"), plan.servers() * 2 / 5, 4, 0);
    worst = Math.max(worst, reportError(progress, readings, "mm4", mmc, erlang(4)));
    for (int i = 0; i < AGES.length; i++) {
      double two = mean(seed, RoutingPolicy.of("power_of_two"), plan.servers(), 1, AGES[i]);
      worst =
          Math.max(worst, reportError(progress, readings, "two_t" + AGES[i], two, TWO_CHOICES[i]));
    }
    for (int age : AGES) {
      leastLoaded(seed, age, readings, progress);
    }
    readings.add(new Reading("stale_err", worst));
    return readings;
  }

  /** Reports the simulated and the Markov-chain result side by side, without a target. */
  private void leastLoaded(long seed, int age, List<Reading> readings, Consumer<String> progress) {
    double events =
        mean(seed, RoutingPolicy.of(RoutingPolicy.LEAST_LOADED), plan.servers(), 1, age);
    int counted = Math.max(plan.counted(), 100 * age);
    double chain =
        LoadBoardChain.meanTime(
            new RandomStreams(seed).of("chain", age),
            plan.servers(),
            RHO,
            age,
            plan.warmUp(),
            counted);
    readings.add(new Reading("least_t" + age + "_events", events));
    readings.add(new Reading("least_t" + age + "_chain", chain));
    progress.accept(
        "least loaded, T=%d: %.2f by events, %.2f by chain".formatted(age, events, chain));
  }

  private static double reportError(
      Consumer<String> progress, List<Reading> readings, String name, double found, double known) {
    double error = Math.abs(found / known - 1);
    readings.add(new Reading(name, found));
    progress.accept("%s: %.3f, known %.3f, off by %.3f".formatted(name, found, known, error));
    return error;
  }

  /** Returns the time in system averaged over the seeds, in mean service times. */
  private double mean(long seed, RoutingPolicy policy, int servers, int workers, int age) {
    double sum = 0;
    for (int i = 0; i < plan.seeds(); i++) {
      sum += runSeed(seed + i, policy, servers, workers, age);
    }
    return sum / plan.seeds();
  }

  private double runSeed(long seed, RoutingPolicy policy, int servers, int workers, int age) {
    List<Setup.Spec> nodes =
        new ArrayList<>(Collections.nCopies(servers, new Setup.Spec(workers, 1, Antagonist.NONE)));
    nodes.add(new Setup.Spec(0, 1, Antagonist.NONE));
    Setup setup =
        new Setup(
            nodes,
            (from, to) -> 0,
            0,
            0,
            false,
            Integer.MAX_VALUE,
            SERVICE_NANOS,
            new Setup.Reports(age * SERVICE_NANOS, true));
    long from = plan.warmUp() * SERVICE_NANOS;
    long until = from + plan.counted() * SERVICE_NANOS;
    RequestStatistics statistics = new RequestStatistics(from, until);
    RoutingMesh mesh =
        new RoutingMesh(seed, setup, new AccurateKnowledge(setup), policy, statistics);
    List<Double> weights = new ArrayList<>(Collections.nCopies(servers, 0.0));
    weights.add(1.0);
    double perSecond = RHO * servers * workers;
    RequestGenerator.Plan arrivals =
        new RequestGenerator.Plan(
            REQUEST,
            weights,
            now -> perSecond,
            until,
            Long.MAX_VALUE,
            RunTimes.EXPONENTIAL,
            List.of(),
            null);
    var _ = new RequestGenerator(mesh, arrivals, seed);
    mesh.queue().runUntil(until + 1_000 * SERVICE_NANOS);
    return statistics.meanNanos() / SERVICE_NANOS;
  }

  /** Returns the mean time in system of an M/M/c queue, in mean service times (Erlang C). */
  static double erlang(int workers) {
    double offered = RHO * workers;
    double term = 1;
    double sum = 0;
    for (int k = 0; k < workers; k++) {
      sum += term;
      term *= offered / (k + 1);
    }
    double waiting = term / (1 - RHO);
    double probability = waiting / (sum + waiting);
    return 1 + probability / (workers * (1 - RHO));
  }
}
