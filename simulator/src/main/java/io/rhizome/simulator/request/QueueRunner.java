// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;

/** The workers of a node behind a plain queue, in order of arrival, as queueing theory has them. */
public final class QueueRunner implements ModelRunner {
  private final RequestNode node;
  private final Workers workers;
  private final int capacity;
  private final long serviceNanos;
  private long runs;
  private double meanNanos;

  /**
   * Creates an empty queue.
   *
   * @param serviceNanos the mean run time at speed 1; 0 if the node must measure it
   */
  public QueueRunner(RequestNode node, Workers workers, int capacity, long serviceNanos) {
    this.node = node;
    this.workers = workers;
    this.capacity = capacity;
    this.serviceNanos = serviceNanos;
  }

  @Override
  public Load load() {
    return workers.load(Math.round(serviceNanos > 0 ? serviceNanos / workers.speed() : meanNanos));
  }

  @Override
  public int waiting() {
    return workers.waiting();
  }

  @Override
  public Runnable run(Request request, Cargo cargo, long deadlineNanos, Listener listener) {
    if (!workers.hasRoom(capacity)) {
      listener.onRefused(new Failure(Failure.Kind.OVERLOADED, "the queue is full"));
      return () -> {};
    }
    return workers.run(
        cargo.workNanos,
        listener::onStart,
        ranNanos -> {
          meanNanos += (ranNanos - meanNanos) / ++runs;
          node.onRan(request.model(), ranNanos);
          listener.onEnd(0);
        });
  }
}
