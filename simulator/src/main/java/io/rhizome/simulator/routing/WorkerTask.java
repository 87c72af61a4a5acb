// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An execution of a request on a node's workers. Compared by identity. */
final class WorkerTask {
  /** A completion callback. */
  interface End {
    /** Called with the execution time when the task finishes. */
    void ended(long ranNanos);
  }

  final double workNanos;

  /** The target node's list of expected tasks, which contains this task until it starts. */
  @Nullable List<WorkerTask> line;

  @Nullable End end;
  double leftNanos;
  long startedNanos = -1;
  int epoch;

  /**
   * Creates a task.
   *
   * @param workNanos the service time on an undisturbed worker of speed 1
   */
  WorkerTask(double workNanos) {
    this.workNanos = workNanos;
    this.leftNanos = workNanos;
  }

  /** Adds this task to a node's expected tasks. */
  void expect(List<WorkerTask> jobs) {
    line = jobs;
    jobs.add(this);
  }

  /** Removes this task from the expected tasks, when it starts or is abandoned. */
  void unexpect() {
    List<WorkerTask> jobs = line;
    if (jobs != null) {
      boolean unused = jobs.remove(this);
      line = null;
    }
  }
}
