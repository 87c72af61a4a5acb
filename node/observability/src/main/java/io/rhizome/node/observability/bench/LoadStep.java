// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import io.rhizome.node.protocol.RequestText;
import io.rhizome.node.protocol.reports.Latencies;
import io.rhizome.v1.BenchNode;
import io.rhizome.v1.BenchStep;
import io.rhizome.v1.RequestAttempt;
import io.rhizome.v1.RequestRecord;
import io.rhizome.v1.TimeParts;
import java.util.Map;
import java.util.TreeMap;

/**
 * One step of a test under load, as a state machine: a fixed number of users, each of which sends
 * its next request when its last has ended. Not thread-safe.
 *
 * <p>The step's time runs until its last request has ended, so the throughput does not depend on
 * where a window happens to cut long answers.
 */
final class LoadStep {
  /** The first and the last round of requests meet less load, so they must not be all. */
  private static final int MIN_ROUNDS = 3;

  /** Fewer failures than these may be chance. */
  private static final int MIN_FAILURES = 3;

  private final int users;
  private final long startNanos;
  private final long minNanos;
  private final Latencies latency = new Latencies();
  private final Latencies firstToken = new Latencies();
  private final Map<String, Long> failed = new TreeMap<>();
  private final Map<String, NodeSums> nodes = new TreeMap<>();
  private long sent;
  private long failures;
  private long outputTokens;
  private long endNanos;

  private static final class NodeSums {
    long answered;
    long failedAttempts;
    long networkMicros;
    long queueMicros;
    long preparationMicros;
    long modelMicros;
  }

  /** Begins a step. The caller sends one request for each user. */
  LoadStep(int users, long nowNanos, long minNanos) {
    this.users = users;
    this.startNanos = nowNanos;
    this.minNanos = minNanos;
    sent = users;
  }

  /** Counts a request that has ended, and returns whether its user sends another. */
  boolean onEnded(long nowNanos, RequestRecord request) {
    endNanos = nowNanos;
    if (request.getFailure().isEmpty()) {
      latency.add(request.getTotalMicros() * 1_000);
      outputTokens += request.getOutputTokens();
      if (request.getOutputTokens() > 0) {
        firstToken.add(request.getFirstTokenMicros() * 1_000);
      }
    } else {
      failures++;
      failed.merge(request.getFailure(), 1L, Long::sum);
    }
    request.getAttemptsList().forEach(attempt -> count(attempt, request));
    boolean goesOn =
        !isFailing(failures, latency.count())
            && (nowNanos - startNanos < minNanos || sent < (long) MIN_ROUNDS * users);
    sent += goesOn ? 1 : 0;
    return goesOn;
  }

  private void count(RequestAttempt attempt, RequestRecord request) {
    NodeSums node = nodes.computeIfAbsent(attempt.getNode(), first -> new NodeSums());
    if (!attempt.getOutcome().equals(RequestText.ANSWERED)) {
      node.failedAttempts += attempt.getOutcome().equals(RequestText.ABANDONED) ? 0 : 1;
    } else if (request.getFailure().isEmpty()) {
      TimeParts parts = request.getParts();
      long others =
          parts.getNetworkMicros() + parts.getQueueMicros() + parts.getPreparationMicros();
      node.answered++;
      node.networkMicros += parts.getNetworkMicros();
      node.queueMicros += parts.getQueueMicros();
      node.preparationMicros += parts.getPreparationMicros();
      node.modelMicros += Math.max(0, request.getTotalMicros() - others);
    } else {
      node.failedAttempts++;
    }
  }

  /** True once no request is in flight. */
  boolean isOver() {
    return sent == latency.count() + failures;
  }

  /** True if more than 1% of a step's requests failed, or all did. */
  static boolean isFailing(BenchStep step) {
    long failures = step.getFailedMap().values().stream().mapToLong(Long::longValue).sum();
    return step.getSucceeded() == 0 || isFailing(failures, step.getSucceeded());
  }

  private static boolean isFailing(long failures, long succeeded) {
    return failures >= MIN_FAILURES && failures * 100 > failures + succeeded;
  }

  BenchStep result() {
    double seconds = Math.max(1, endNanos - startNanos) / 1e9;
    BenchStep.Builder step =
        BenchStep.newBuilder()
            .setUsers(users)
            .setSucceeded(latency.count())
            .putAllFailed(failed)
            .setRequestsPerSecond(latency.count() / seconds)
            .setOutputTokensPerSecond(outputTokens / seconds)
            .setP50Micros(latency.quantileMicros(0.5))
            .setP99Micros(latency.quantileMicros(0.99))
            .setFirstTokenP50Micros(firstToken.quantileMicros(0.5));
    nodes.forEach((name, sums) -> step.addNodes(describe(name, sums)));
    return step.build();
  }

  private static BenchNode describe(String name, NodeSums sums) {
    long count = Math.max(1, sums.answered);
    return BenchNode.newBuilder()
        .setName(name)
        .setAnswered(sums.answered)
        .setFailedAttempts(sums.failedAttempts)
        .setMean(
            TimeParts.newBuilder()
                .setNetworkMicros(sums.networkMicros / count)
                .setQueueMicros(sums.queueMicros / count)
                .setPreparationMicros(sums.preparationMicros / count)
                .setModelMicros(sums.modelMicros / count))
        .build();
  }
}
