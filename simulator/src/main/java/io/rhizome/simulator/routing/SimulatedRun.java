// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.Ticket;

/** A local attempt, which passes admission control and then runs on a worker. */
final class SimulatedRun {
  final Request request;
  private final RoutedNode node;
  private final SimulatedRequest.Local attempt;
  private final WorkerTask job;
  private final Ticket<SimulatedRun> ticket;

  SimulatedRun(
      RoutedNode node, SimulatedRequest asked, SimulatedRequest.Local attempt, WorkerTask job) {
    this.request = asked.request();
    this.node = node;
    this.attempt = attempt;
    this.job = job;
    this.ticket =
        new Ticket<>(
            request.model(),
            request.client().tenant(),
            request.priority(),
            asked.deadlineNanos(),
            this);
  }

  Ticket<SimulatedRun> ticket() {
    return ticket;
  }

  WorkerTask job() {
    return job;
  }

  /** Submits the task to the workers. */
  void begin() {
    job.end = this::ran;
    node.workers.run(job);
  }

  private void ran(long ranNanos) {
    node.ended(this, ranNanos);
    attempt.answered();
  }

  void failed(Failure.Kind kind, String why) {
    attempt.failed(new Failure(kind, why));
  }

  /** Cancels the run unless it has started. */
  void cancel() {
    boolean unused = node.cancel(this);
  }
}
