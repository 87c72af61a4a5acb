// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.Admission;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.scheduler.admission.AdmissionLanes;
import io.rhizome.scheduler.admission.Ticket;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.routing.Workers;
import io.rhizome.simulator.scenario.TierSetup;

/** The workers of a node, behind the node's admission control. */
final class WorkerRunner implements ModelRunner {

  final ModelRunTimes runTimes = new ModelRunTimes();

  private final MeshNode node;
  private final Workers workers;
  private final AdmissionLanes<Work> admission;

  private record Work(String model, double nanos, Listener listener) {}

  WorkerRunner(MeshNode node) {
    TierSetup tier = node.machine.site().tier();
    Simulation simulation = node.run.simulation;
    int count = Math.max(1, tier.workers());
    this.node = node;
    this.workers = new Workers(simulation.time(), simulation.queue(), count, tier.speed());
    this.admission = new AdmissionLanes<>(AdmissionConfig.of(count, tier.queue()));
  }

  @Override
  public Load load() {
    return admission.load(node.nowNanos());
  }

  @Override
  public Runnable run(Request request, Arrivals.Item item, long deadlineNanos, Listener listener) {
    Work work = new Work(item.model(), item.workNanos(), listener);
    Ticket<Work> ticket = new Ticket<>(item.model(), "", request.priority(), deadlineNanos, work);
    ticket.setCost(runTimes.workerNanos(item.model(), request.work()));
    apply(admission.offer(node.nowNanos(), ticket, 1));
    return () -> admission.cancel(node.nowNanos(), ticket);
  }

  private void apply(Admission.Change<Work> change) {
    change.refused().forEach(out -> refuse(out.ticket(), Failure.Kind.OVERLOADED, out.why()));
    change.expired().forEach(ticket -> refuse(ticket, Failure.Kind.EXPIRED, "waited too long"));
    change.run().forEach(this::start);
  }

  private void start(Ticket<Work> ticket) {
    Runnable unused = workers.run(ticket.work().nanos(), ran -> finish(ticket, ran));
  }

  private static void refuse(Ticket<Work> ticket, Failure.Kind kind, String why) {
    ticket.work().listener().onRefused(new Failure(kind, why));
  }

  private void finish(Ticket<Work> ticket, long ranNanos) {
    node.placement.countRun(ticket.work().model(), ranNanos);
    runTimes.add(node.nowNanos(), ticket.work().model(), Cost.ROW_WORK, ranNanos, ranNanos);
    apply(admission.onEnd(node.nowNanos(), ticket, ranNanos));
    ticket.work().listener().onEnd(0);
  }
}
