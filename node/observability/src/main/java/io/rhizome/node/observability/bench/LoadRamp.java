// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import io.rhizome.v1.BenchLimit;
import io.rhizome.v1.BenchNode;
import io.rhizome.v1.BenchResult;
import io.rhizome.v1.BenchStep;
import io.rhizome.v1.TimeParts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Chooses the number of users of each step, and finds the knee and the nodes that limit. Not
 * thread-safe.
 *
 * <p>The users double until two steps in a row bring less than 10% more throughput, or requests
 * fail. The <i>knee</i> is the step with the fewest users that reaches 90% of the best throughput.
 * Two further steps then halve the gap below it. For an engine with six slots, the steps are 1, 2,
 * 4, 8, 16, 32, 6 and 5, and the knee is 6.
 */
final class LoadRamp {
  private static final double KNEE_SHARE = 0.9;
  private static final int FLAT_STEPS = 2;
  private static final int REFINING_STEPS = 2;

  /** A node limits if its answers take this many times as long as they did at best. */
  private static final double SLOWDOWN = 1.5;

  private static final List<Map.Entry<String, ToLongFunction<TimeParts>>> PARTS =
      List.of(
          Map.entry("queue", TimeParts::getQueueMicros),
          Map.entry("model", TimeParts::getModelMicros),
          Map.entry("preparation", TimeParts::getPreparationMicros),
          Map.entry("network", TimeParts::getNetworkMicros));

  private final int maxUsers;
  private final List<BenchStep> steps = new ArrayList<>();

  /** Unspecified while the load rises. */
  private BenchResult.End end = BenchResult.End.END_UNSPECIFIED;

  private int flatSteps;
  private int refiningSteps;

  LoadRamp(int maxUsers) {
    this.maxUsers = maxUsers;
  }

  /** Takes a finished step, and returns the users of the next one, if there is one. */
  OptionalInt next(BenchStep step) {
    double bestBefore = bestThroughput();
    steps.add(step);
    if (end == BenchResult.End.END_UNSPECIFIED) {
      flatSteps = step.getRequestsPerSecond() * KNEE_SHARE <= bestBefore ? flatSteps + 1 : 0;
      if (LoadStep.isFailing(step)) {
        end = BenchResult.End.FAILURES;
      } else if (flatSteps == FLAT_STEPS) {
        end = BenchResult.End.SATURATED;
      } else if (step.getUsers() == maxUsers) {
        end = BenchResult.End.MAX_USERS;
      } else {
        return OptionalInt.of(Math.min(maxUsers, 2 * step.getUsers()));
      }
    }
    return refine();
  }

  private OptionalInt refine() {
    int knee = knee().map(BenchStep::getUsers).orElse(0);
    int below =
        steps.stream().mapToInt(BenchStep::getUsers).filter(users -> users < knee).max().orElse(0);
    return isAtLimit() && knee - below > 1 && refiningSteps++ < REFINING_STEPS
        ? OptionalInt.of((knee + below) / 2)
        : OptionalInt.empty();
  }

  /** Ends the test early. The time limit leaves the reason of a load that no longer rose. */
  void stop(BenchResult.End why) {
    if (end == BenchResult.End.END_UNSPECIFIED || why != BenchResult.End.MAX_TIME) {
      end = why;
    }
  }

  private Stream<BenchStep> soundSteps() {
    return steps.stream().filter(step -> !LoadStep.isFailing(step));
  }

  private double bestThroughput() {
    return soundSteps().mapToDouble(BenchStep::getRequestsPerSecond).max().orElse(0);
  }

  private Optional<BenchStep> knee() {
    double enough = KNEE_SHARE * bestThroughput();
    return soundSteps()
        .filter(step -> step.getRequestsPerSecond() >= enough)
        .min(Comparator.comparingInt(BenchStep::getUsers));
  }

  private boolean isAtLimit() {
    int knee = knee().map(BenchStep::getUsers).orElse(0);
    return steps.stream().anyMatch(step -> step.getUsers() > knee);
  }

  BenchResult.Builder result() {
    BenchResult.Builder result = BenchResult.newBuilder().setEnd(end).setAtLimit(isAtLimit());
    knee().ifPresent(result::setKnee);
    if (isAtLimit()) {
      steps.stream().max(Comparator.comparingInt(BenchStep::getUsers)).stream()
          .flatMap(highest -> highest.getNodesList().stream())
          .sorted(Comparator.comparingLong(node -> -node.getAnswered() * total(node.getMean())))
          .forEach(node -> limitOf(node).ifPresent(result::addLimits));
    }
    return result;
  }

  /** Compares a node under the highest load with its best step. */
  private Optional<BenchLimit> limitOf(BenchNode loaded) {
    BenchLimit.Builder limit = BenchLimit.newBuilder().setNode(loaded.getName());
    TimeParts worst = loaded.getMean();
    TimeParts best =
        steps.stream()
            .flatMap(step -> step.getNodesList().stream())
            .filter(node -> node.getName().equals(loaded.getName()) && node.getAnswered() > 0)
            .map(BenchNode::getMean)
            .min(Comparator.comparingLong(LoadRamp::total))
            .orElse(worst);
    if (total(worst) <= SLOWDOWN * total(best)) {
      return loaded.getFailedAttempts() == 0
          ? Optional.empty()
          : Optional.of(limit.setPart("refusals").build());
    }
    return PARTS.stream()
        .map(part ->
            limit
                .setPart(part.getKey())
                .setFromMicros(part.getValue().applyAsLong(best))
                .setToMicros(part.getValue().applyAsLong(worst))
                .build())
        .max(Comparator.comparingLong(part -> part.getToMicros() - part.getFromMicros()));
  }

  private static long total(TimeParts parts) {
    return PARTS.stream().mapToLong(part -> part.getValue().applyAsLong(parts)).sum();
  }
}
