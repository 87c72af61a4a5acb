// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.coordinate.RttEstimate;
import io.rhizome.gossip.coordinate.Vivaldi;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Measures the accuracy of Vivaldi's round-trip estimates. Uses a clustered matrix that violates
 * the triangle inequality, with 10% measurement noise, and the three topologies of Serf's tests.
 * Like the failure detector, each node probes one peer per second and every peer once per cycle.
 */
public final class VivaldiExperiment implements Experiment {
  private static final double JITTER = 0.10;
  private static final int SMALL_NODES = 25;
  private static final int SMALL_ROUNDS = 1_000;
  private static final int SMALL_SEEDS = 5;
  private static final double MILLI = 1e6;

  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param length the duration of probing, in virtual time
   */
  public record Plan(int nodes, Duration length) {
    /** Returns the full plan, which runs in seconds. */
    public static Plan full() {
      return new Plan(1_000, Duration.ofMinutes(10));
    }
  }

  /** Round trips in nanoseconds. */
  private interface RttMatrix {
    double between(int one, int other);
  }

  /** Creates the experiment. */
  public VivaldiExperiment(Plan plan) {
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Random random = new Random(seed);
    ClusteredLatency matrix = new ClusteredLatency(plan.nodes(), new Random(random.nextLong()));
    ClusteredLatency.Violations violations = matrix.violations(new Random(random.nextLong()));
    progress.accept(
        "vivaldi: %.1f%% of triples violated, by %.0f%% in the median"
            .formatted(100 * violations.share(), 100 * violations.medianExcess()));
    Vivaldi[] nodes =
        learn(plan.nodes(), matrix::nanos, (int) plan.length().toSeconds(), JITTER, random);
    List<Double> errors = errors(nodes, matrix::nanos);
    return List.of(
        new Reading("vivaldi_p50", quantile(errors, 0.5)),
        new Reading("vivaldi_p90", quantile(errors, 0.9)),
        new Reading("vivaldi_violated_share", violations.share()),
        new Reading("vivaldi_violation_excess", violations.medianExcess()),
        new Reading("vivaldi_within_stated_error", shareWithinError(nodes, matrix::nanos)),
        new Reading("vivaldi_grid", smallMeshError(seed, VivaldiExperiment::grid)),
        new Reading("vivaldi_split", smallMeshError(seed, VivaldiExperiment::split)),
        new Reading("vivaldi_random", smallMeshError(seed, VivaldiExperiment::random)));
  }

  /** Runs one-second rounds. In each, every node probes the next peer of its shuffled list. */
  private static Vivaldi[] learn(
      int count, RttMatrix truth, int rounds, double jitter, Random random) {
    Vivaldi[] nodes = new Vivaldi[count];
    NodeId[] ids = new NodeId[count];
    ProbeOrder[] orders = new ProbeOrder[count];
    for (int i = 0; i < count; i++) {
      nodes[i] = new Vivaldi(new Random(random.nextLong()));
      ids[i] = NodeId.of(ByteBuffer.allocate(NodeId.BYTES).putInt(i).array());
      orders[i] = new ProbeOrder(i, count, new Random(random.nextLong()));
    }
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < count; i++) {
        int peer = orders[i].next();
        double noise = Math.max(0.1, 1 + jitter * random.nextGaussian());
        long rtt = Math.max(1, Math.round(truth.between(i, peer) * noise));
        nodes[i].observe(ids[peer], nodes[peer].coordinate(), rtt);
      }
    }
    return nodes;
  }

  /** The probe order of a node: every peer once, reshuffled for each cycle. */
  private static final class ProbeOrder {
    private final int[] others;
    private final Random random;
    private int left;

    ProbeOrder(int self, int count, Random random) {
      this.random = random;
      this.others = new int[count - 1];
      for (int i = 0; i < others.length; i++) {
        others[i] = i < self ? i : i + 1;
      }
    }

    int next() {
      left = left == 0 ? others.length : left;
      int drawn = random.nextInt(left--);
      int peer = others[drawn];
      others[drawn] = others[left];
      others[left] = peer;
      return peer;
    }
  }

  private static List<Double> errors(Vivaldi[] nodes, RttMatrix truth) {
    List<Double> errors = new ArrayList<>(nodes.length * nodes.length / 2);
    for (int i = 0; i < nodes.length; i++) {
      for (int j = 0; j < i; j++) {
        long estimate = nodes[i].coordinate().estimate(nodes[j].coordinate()).rttNanos();
        errors.add(Math.abs(estimate - truth.between(i, j)) / truth.between(i, j));
      }
    }
    errors.sort(null);
    return errors;
  }

  /** Returns the share of pairs whose true round trip is within the estimate's error bound. */
  private static double shareWithinError(Vivaldi[] nodes, RttMatrix truth) {
    long within = 0;
    long pairs = 0;
    for (int i = 0; i < nodes.length; i++) {
      for (int j = 0; j < i; j++) {
        RttEstimate estimate = nodes[i].coordinate().estimate(nodes[j].coordinate());
        pairs++;
        if (Math.abs(estimate.rttNanos() - truth.between(i, j)) <= estimate.errorNanos()) {
          within++;
        }
      }
    }
    return (double) within / pairs;
  }

  private static double quantile(List<Double> sorted, double share) {
    return sorted.get((int) StrictMath.ceil(share * sorted.size()) - 1);
  }

  /**
   * Returns the mean relative error over several seeds, at the size of Serf's tests and without
   * noise.
   */
  private static double smallMeshError(long seed, Function<Random, RttMatrix> made) {
    double sum = 0;
    for (int i = 0; i < SMALL_SEEDS; i++) {
      Random random = new Random(seed + i);
      RttMatrix truth = made.apply(random);
      List<Double> errors = errors(learn(SMALL_NODES, truth, SMALL_ROUNDS, 0, random), truth);
      sum += errors.stream().mapToDouble(Double::doubleValue).average().orElse(0);
    }
    return sum / SMALL_SEEDS;
  }

  private static RttMatrix grid(Random unused) {
    return (i, j) -> 10 * MILLI * StrictMath.hypot(i % 5 - j % 5, i / 5 - j / 5);
  }

  private static RttMatrix split(Random unused) {
    int half = SMALL_NODES / 2;
    return (i, j) -> (i <= half) == (j <= half) ? MILLI : 11 * MILLI;
  }

  private static RttMatrix random(Random random) {
    double[][] millis = new double[SMALL_NODES][SMALL_NODES];
    for (int i = 0; i < SMALL_NODES; i++) {
      for (int j = 0; j < i; j++) {
        millis[i][j] = Math.max(1, 100 + 10 * random.nextGaussian());
        millis[j][i] = millis[i][j];
      }
    }
    return (i, j) -> MILLI * millis[i][j];
  }
}
