// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.Admission;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.scheduler.admission.AdmissionLanes;
import io.rhizome.scheduler.admission.Ticket;

/** The workers of a node, behind the node's admission control. */
public final class WorkerRunner implements ModelRunner {
  final ModelRunTimes runTimes = new ModelRunTimes();
  private final RequestNode node;
  private final Workers workers;
  private final AdmissionLanes<Work> admission;

  private record Work(Request request, double nanos, Listener listener) {}

  /** Creates a runner for which at most {@code capacity} requests wait. */
  public WorkerRunner(RequestNode node, Workers workers, int capacity) {
    this.node = node;
    this.workers = workers;
    this.admission = new AdmissionLanes<>(AdmissionConfig.of(workers.count(), capacity));
  }

  @Override
  public Load load() {
    return admission.load(node.nowNanos());
  }

  @Override
  public int waiting() {
    return Math.max(0, load().inFlight() - workers.running());
  }

  @Override
  public Runnable run(Request request, Cargo cargo, long deadlineNanos, Listener listener) {
    Work work = new Work(request, cargo.workNanos, listener);
    Ticket<Work> ticket =
        new Ticket<>(
            request.model(), request.client().tenant(), request.priority(), deadlineNanos, work);
    ticket.setCost(runTimes.workerNanos(request.model(), request.work()));
    apply(admission.offer(node.nowNanos(), ticket, 1));
    return () -> admission.cancel(node.nowNanos(), ticket);
  }

  private void apply(Admission.Change<Work> change) {
    change.refused().forEach(out -> refuse(out.ticket(), Failure.Kind.OVERLOADED, out.why()));
    change.expired().forEach(ticket -> refuse(ticket, Failure.Kind.EXPIRED, "waited too long"));
    change.run().forEach(this::start);
  }

  private void start(Ticket<Work> ticket) {
    Work work = ticket.work();
    Runnable _ = workers.run(work.nanos(), work.listener()::onStart, ran -> finish(ticket, ran));
  }

  private static void refuse(Ticket<Work> ticket, Failure.Kind kind, String why) {
    ticket.work().listener().onRefused(new Failure(kind, why));
  }

  private void finish(Ticket<Work> ticket, long ranNanos) {
    Request request = ticket.work().request();
    node.onRan(request.model(), ranNanos);
    runTimes.add(node.nowNanos(), request.model(), request.work(), ranNanos, ranNanos);
    apply(admission.onEnd(node.nowNanos(), ticket, ranNanos));
    ticket.work().listener().onEnd(0);
  }
}
