// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Priority;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request in admission control. Compared by identity.
 *
 * @param <W> the driver's representation of the request
 */
public final class Ticket<W> {
  private final String model;
  private final String tenant;
  private final Priority priority;
  private final long deadlineNanos;
  private final @Nullable Batch batch;
  private final W work;
  State state = State.NEW;
  long handedNanos;
  long queuedNanos;

  /** The workers' expected time for it; 0 if it is unknown. */
  long costNanos;

  /** The index of its lane in {@link AdmissionLanes}. */
  int lane;

  /** Learns what becomes of the request; null if it never waited, or has been reported as lost. */
  @Nullable QueueShedder shedder;

  /** The tickets that run in one call with this one, itself included. */
  List<Ticket<W>> call = List.of(this);

  /** The number of tickets of the call that still run, counted at its first ticket only. */
  int running;

  enum State {
    NEW,
    WAITING,
    RUNNING,
    ENDED
  }

  /**
   * A request that was not offered yet.
   *
   * @param model the model to run
   * @param tenant the tenant that sent it; empty for none
   * @param priority the request's class
   * @param deadlineNanos the time at which its caller stops waiting
   * @param work the driver's own form of the request
   */
  public Ticket(String model, String tenant, Priority priority, long deadlineNanos, W work) {
    this(model, tenant, priority, deadlineNanos, null, work);
  }

  /**
   * A request that was not offered yet.
   *
   * @param model the model to run
   * @param tenant the tenant that sent it; empty for none
   * @param priority the request's class
   * @param deadlineNanos the time at which its caller stops waiting
   * @param batch the terms on which it may share a call of the model; null if it runs alone
   * @param work the driver's own form of the request
   */
  public Ticket(
      String model,
      String tenant,
      Priority priority,
      long deadlineNanos,
      @Nullable Batch batch,
      W work) {
    this.model = model;
    this.tenant = tenant;
    this.priority = priority;
    this.deadlineNanos = deadlineNanos;
    this.batch = batch;
    this.work = work;
  }

  /** Sets the workers' expected time for the request. Call it before the request is offered. */
  public void setCost(long workerNanos) {
    costNanos = workerNanos;
  }

  String model() {
    return model;
  }

  String tenant() {
    return tenant;
  }

  Priority priority() {
    return priority;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  @Nullable Batch batch() {
    return batch;
  }

  /** The tickets that run in one call of the model, this one first. */
  public List<Ticket<W>> call() {
    return call;
  }

  /** The driver's representation of the request. */
  public W work() {
    return work;
  }
}
