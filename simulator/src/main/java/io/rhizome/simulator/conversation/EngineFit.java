// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Finds the four times of an {@link EngineModel} with which it repeats a recording best.
 *
 * <p>In each busy period, the sorted times to the first and to the last token are compared, because
 * a real engine may take simultaneous requests in any order. Small relative errors count squared
 * and large ones linearly, so that a few disturbed answers do not bend the fit.
 */
public final class EngineFit {
  /** The relative error from which the loss grows only linearly. */
  private static final double USUAL_ERROR = 0.05;

  /** The search starts anew at its best point, because it may stall on a ridge. */
  private static final int SEARCHES = 4;

  private static final int STEPS = 150;

  private final Recording recording;
  private final int slots;
  private final int chunkTokens;

  /** Rough values of the token time and of the time for a prompt token, which scale the search. */
  private final double tokenNanos;

  private final double promptNanos;

  @SuppressWarnings("ArrayRecordComponent") // Never compared or hashed.
  private record Point(double[] at, double loss) {}

  private EngineFit(Recording recording, int slots, int chunkTokens) {
    this.recording = recording;
    this.slots = slots;
    this.chunkTokens = chunkTokens;
    List<TimedAnswer> all = recording.periods().stream().flatMap(List::stream).toList();
    tokenNanos =
        Math.max(
            1,
            all.stream()
                .filter(answer -> answer.outputTokens() > 1)
                .mapToDouble(answer ->
                    (double) (answer.latencyNanos() - answer.firstTokenNanos())
                        / (answer.outputTokens() - 1))
                .average()
                .orElseThrow());
    promptNanos =
        all.stream()
            .mapToDouble(answer -> (double) answer.firstTokenNanos() / answer.inputTokens())
            .min()
            .orElseThrow();
  }

  /** Returns the engine, without a prefix cache. Some answer must have more than one token. */
  public static EngineModel of(Recording recording, int slots, int chunkTokens) {
    EngineFit fit = new EngineFit(recording, slots, chunkTokens);
    double[] best = {1, 0.5, 0.1, 0.1};
    for (int i = 0; i < SEARCHES; i++) {
      best = fit.search(best);
    }
    return fit.model(best);
  }

  private EngineModel model(double[] at) {
    return new EngineModel(
        1e9 / Math.max(1e-3, Math.abs(at[0]) * promptNanos),
        Math.max(1, Math.abs(at[1]) * tokenNanos),
        Math.abs(at[2]) * tokenNanos,
        Math.abs(at[3]) * tokenNanos,
        slots,
        chunkTokens,
        0,
        false);
  }

  private Point evaluate(double[] at) {
    List<List<TimedAnswer>> replayed = recording.replay(model(at));
    double loss = 0;
    for (int i = 0; i < replayed.size(); i++) {
      List<TimedAnswer> real = recording.periods().get(i);
      loss +=
          loss(real, replayed.get(i), TimedAnswer::firstTokenNanos)
              + loss(real, replayed.get(i), TimedAnswer::latencyNanos);
    }
    return new Point(at, loss);
  }

  private static double loss(
      List<TimedAnswer> real, List<TimedAnswer> simulated, ToLongFunction<TimedAnswer> nanos) {
    long[] wanted = Recording.sorted(real, nanos);
    long[] found = Recording.sorted(simulated, nanos);
    double sum = 0;
    for (int i = 0; i < wanted.length; i++) {
      sum += StrictMath.hypot(StrictMath.log((double) found[i] / wanted[i]), USUAL_ERROR);
    }
    // A period of many parallel answers is one measurement, since they share their steps.
    return sum / wanted.length;
  }

  /** The simplex method of J. Nelder and R. Mead, The Computer Journal 7(4), 1965. */
  private double[] search(double[] start) {
    List<Point> simplex = new ArrayList<>(List.of(evaluate(start)));
    for (int i = 0; i < start.length; i++) {
      double[] corner = start.clone();
      corner[i] += 0.2;
      simplex.add(evaluate(corner));
    }
    for (int step = 0; step < STEPS; step++) {
      simplex.sort(Comparator.comparingDouble(Point::loss));
      replaceWorst(simplex);
    }
    return Collections.min(simplex, Comparator.comparingDouble(Point::loss)).at();
  }

  private void replaceWorst(List<Point> simplex) {
    Point best = simplex.get(0);
    Point worst = simplex.remove(simplex.size() - 1);
    double[] centre = new double[worst.at().length];
    Arrays.setAll(
        centre, i -> simplex.stream().mapToDouble(point -> point.at()[i]).average().orElseThrow());
    Point next = toward(centre, worst, -1);
    if (next.loss() < best.loss()) {
      Point further = toward(centre, worst, -2);
      next = further.loss() < next.loss() ? further : next;
    } else if (next.loss() >= simplex.get(simplex.size() - 1).loss()) {
      next = toward(centre, worst, 0.5);
    }
    simplex.add(next.loss() < worst.loss() ? next : worst);
    if (next.loss() >= worst.loss()) {
      simplex.replaceAll(point -> toward(best.at(), point, 0.5));
    }
  }

  /** Evaluates the point at this share of the way from one point to another. */
  private Point toward(double[] from, Point to, double share) {
    double[] at = new double[from.length];
    Arrays.setAll(at, i -> from[i] + share * (to.at()[i] - from[i]));
    return evaluate(at);
  }
}
