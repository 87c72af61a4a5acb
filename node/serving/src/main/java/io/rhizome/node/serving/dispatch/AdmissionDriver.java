// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.admission.Admission;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.scheduler.admission.AdmissionLanes;
import io.rhizome.scheduler.admission.Ticket;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Drives {@link AdmissionLanes} for every request that runs on the local executor, from clients and
 * peers alike. Thread-safe. Callbacks run outside the lock, on the thread that triggered them.
 */
public final class AdmissionDriver {
  /** A request that waits for the executor. */
  interface Run {
    /**
     * Submits the request to the executor. Must call {@link AdmissionDriver#ended} when it ends.
     *
     * @param call the requests batched into one model call, this one first; each ends separately
     */
    void run(List<Run> call);

    /** Called if the request is rejected as overloaded. */
    void refused(String why, long retryNanos);

    /** Called if the deadline passes in the queue. */
    void expired();
  }

  private final LongSupplier clock;
  private final AdmissionLanes<Run> admission;
  private final ModelRunTimes runTimes = new ModelRunTimes();

  /**
   * Creates a driver for an idle executor.
   *
   * @param clock nanoseconds, on the scale of the tickets' deadlines
   */
  public AdmissionDriver(AdmissionConfig config, LongSupplier clock) {
    this.clock = clock;
    this.admission = new AdmissionLanes<>(config);
  }

  /**
   * Submits a request of about that many parts. The ticket's {@link Run} receives the decision,
   * immediately or later.
   */
  void offer(Ticket<Run> ticket, long parts) {
    Admission.Change<Run> change;
    synchronized (admission) {
      change = admission.offer(clock.getAsLong(), ticket, parts);
    }
    notifyRuns(change);
  }

  /**
   * Records the end of an admitted request.
   *
   * @param ranNanos the execution time; -1 if execution never started
   */
  void ended(Ticket<Run> ticket, long ranNanos) {
    Admission.Change<Run> change;
    synchronized (admission) {
      change = admission.onEnd(clock.getAsLong(), ticket, ranNanos);
    }
    notifyRuns(change);
  }

  /** Removes a queued request without a callback. Returns false if it was not queued. */
  boolean cancel(Ticket<Run> ticket) {
    synchronized (admission) {
      return admission.cancel(clock.getAsLong(), ticket);
    }
  }

  ModelRunTimes runTimes() {
    return runTimes;
  }

  Load load(long nowNanos) {
    synchronized (admission) {
      Load load = admission.load(nowNanos);
      runTimes.setSkippedQueue(
          load.queueNanos() == 0 ? 0 : load.queueNanos() - admission.shortQueueNanos(nowNanos));
      return load;
    }
  }

  /** Returns whether any request is queued. */
  public boolean requestsWait() {
    synchronized (admission) {
      return admission.waiting() > 0;
    }
  }

  private static List<Run> batchOf(Ticket<Run> first) {
    List<Ticket<Run>> call = first.call();
    return call.size() == 1 ? List.of(first.work()) : call.stream().map(Ticket::work).toList();
  }

  private static void notifyRuns(Admission.Change<Run> change) {
    change.refused().forEach(out -> out.ticket().work().refused(out.why(), out.retryNanos()));
    change.expired().forEach(ticket -> ticket.work().expired());
    change.run().forEach(first -> first.work().run(batchOf(first)));
  }
}
