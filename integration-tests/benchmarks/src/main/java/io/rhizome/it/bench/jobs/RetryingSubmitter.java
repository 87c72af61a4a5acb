// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.bench.faults.ErrorCounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Submits small jobs to the nodes round-robin and counts rejections. Not thread-safe. */
final class RetryingSubmitter {
  private static final long PAUSE_MILLIS = 200;
  private static final Duration RECOVER_LIMIT = Duration.ofSeconds(60);

  private final JobsMesh mesh;
  private final String prefix;
  private final String reason;
  private final List<String> accepted = new ArrayList<>();
  private final List<Boolean> outcomes = new ArrayList<>();
  private int reasoned;

  /**
   * Creates a submitter.
   *
   * @param prefix the prefix of the job ids
   * @param reason a regular expression for rejections that name the expected cause
   */
  RetryingSubmitter(JobsMesh mesh, String prefix, String reason) {
    this.mesh = mesh;
    this.prefix = prefix;
    this.reason = reason;
  }

  /** Submits jobs for the given time and prints the rejection messages. */
  void tryFor(Duration length) throws InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    long from = System.nanoTime();
    for (int i = 0; System.nanoTime() - from < length.toNanos(); i++) {
      tryAt(1 + i % mesh.size(), errors);
      Thread.sleep(PAUSE_MILLIS);
    }
    errors.lines().forEach(line -> System.out.println("  refused: " + line));
  }

  private boolean tryAt(int node, ErrorCounts errors) throws InterruptedException {
    String id = prefix + "-" + outcomes.size();
    boolean succeeded = false;
    try {
      var _ = mesh.client(node).submit(id, JobSizes.SMALL);
      accepted.add(id);
      succeeded = true;
    } catch (StatusRuntimeException e) {
      String message = String.valueOf(e.getMessage());
      errors.add(message);
      if (message.matches(reason)) {
        reasoned++;
      }
    }
    outcomes.add(succeeded);
    return succeeded;
  }

  /** Returns the number of nodes that accepted their latest submission. */
  int acceptedLast() {
    List<Boolean> last =
        outcomes.subList(Math.max(0, outcomes.size() - mesh.size()), outcomes.size());
    return (int) last.stream().filter(succeeded -> succeeded).count();
  }

  /** Returns the number of accepted jobs. */
  int accepted() {
    return accepted.size();
  }

  /** Returns the number of rejections that named the expected cause. */
  int reasoned() {
    return reasoned;
  }

  /** Returns the seconds until each node has accepted a job, or NaN after a minute. */
  double secondsUntilAllAccept() throws InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    long from = System.nanoTime();
    int node = 1;
    while (node <= mesh.size()) {
      if (tryAt(node, errors)) {
        node++;
      } else if (System.nanoTime() - from > RECOVER_LIMIT.toNanos()) {
        System.out.println("  node " + node + " still rejects jobs");
        errors.lines().forEach(line -> System.out.println("  refused: " + line));
        return Double.NaN;
      } else {
        Thread.sleep(PAUSE_MILLIS);
      }
    }
    return (System.nanoTime() - from) / 1e9;
  }

  /** Waits for all accepted jobs and checks their results. */
  ResultCounts awaitAndCheck() {
    for (String id : accepted) {
      mesh.awaitDone(1, id, JobSizes.SMALL);
    }
    return mesh.client(1).check(accepted, JobSizes.SMALL);
  }
}
