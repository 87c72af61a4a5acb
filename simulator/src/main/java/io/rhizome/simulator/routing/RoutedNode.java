// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.RouterPayload;
import io.rhizome.scheduler.admission.Admission;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.scheduler.admission.AdmissionLanes;
import io.rhizome.scheduler.resilience.Resilience;
import io.rhizome.simulator.SimProcessor;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A node of a routing simulation, with its peer state, router and workers. A restart creates a new
 * instance.
 */
final class RoutedNode {
  final RoutingMesh mesh;
  final int number;
  final NodeId id;
  final Router router;
  final SplittableRandom random;
  final Resilience resilience = Resilience.defaults();
  final Peers peers;
  final Workers workers;
  final SimProcessor processor;
  final List<SimulatedRequest> open = new ArrayList<>();

  /** The tasks routed to this node that have not started. Read by {@link Omniscient}. */
  final List<WorkerTask> expected = new ArrayList<>();

  private final ColdLoad model;
  private final ModelRunTimes runTimes = new ModelRunTimes();
  private final @Nullable AdmissionLanes<SimulatedRun> admission;
  private final List<Runnable> held = new ArrayList<>();

  /** The load that this node reports; null if that is always the current one. */
  private @Nullable Load report;

  private long reportNanos;
  private boolean hung;
  boolean down;

  RoutedNode(RoutingMesh mesh, int number, Router router, SplittableRandom random) {
    Setup setup = mesh.setup();
    Setup.Spec spec = setup.nodes().get(number);
    this.mesh = mesh;
    this.number = number;
    this.id = RoutingMesh.id(number);
    this.router = router;
    this.random = random;
    this.workers = new Workers(mesh.time(), mesh.queue(), spec.workers(), spec.speed());
    this.model = new ColdLoad(this, !spec.cold());
    this.admission =
        setup.admission() && spec.workers() > 0
            ? new AdmissionLanes<>(AdmissionConfig.of(spec.workers(), setup.queueCapacity()))
            : null;
    this.peers = new Peers(() -> List.of(router), runTimes);
    peers.retain(mesh.ids());
    peers.setReportPeriod(setup.reports().ageNanos());
    processor = new SimProcessor(mesh.time(), mesh.queue(), setup.processingNanos());
  }

  long now() {
    return mesh.time().nowNanos();
  }

  ClusterView view(Request request) {
    return new LearntView(this, request);
  }

  Load load() {
    if (admission != null) {
      return admission.load(now());
    }
    return workers.load(Math.round(mesh.setup().serviceNanos() / workers.speed()));
  }

  void renewReport() {
    report = load();
    reportNanos = now();
  }

  long reportAgeNanos() {
    return report == null ? 0 : now() - reportNanos;
  }

  Load reportedLoad() {
    return report == null ? load() : report;
  }

  /** Returns the router payload that accompanies a load report for the model, or null. */
  @Nullable RouterPayload routerPayload(String model) {
    return RouterPayload.of(router, now(), model, id);
  }

  /** Handles the payload of a peer's router. */
  void onRouterPayload(NodeId peer, String model, @Nullable RouterPayload payload) {
    if (payload != null) {
      peers.onPayload(now(), peer, model, payload);
    }
  }

  /** Records a broken or timed-out attempt at a peer. */
  void onPeerFailure(int peer, boolean connection) {
    boolean unused = peers.onFailure(now(), mesh.node(peer).id, connection);
  }

  /** Sends load probes to the nodes that were not probed recently. */
  void probeLoad(List<NodeId> nodes, String model) {
    peers.toAsk(now(), nodes).forEach(peer -> probeLoad(peer, model, () -> {}));
  }

  /** Probes a peer now. Runs {@code ended} after the answer, or if the peer is down. */
  void probeLoad(NodeId node, String model, Runnable ended) {
    int peer = RoutingMesh.number(node);
    long askedAt = now();
    mesh.observer().onProbe(askedAt);
    mesh.send(
        this,
        peer,
        there -> there.replyToProbe(this, model, askedAt, ended),
        () -> {
          onPeerFailure(peer, false);
          ended.run();
        });
  }

  private void replyToProbe(RoutedNode asker, String model, long askedAt, Runnable ended) {
    Load load = peers.report(now(), reportedLoad(), model);
    RouterPayload payload = routerPayload(model);
    mesh.send(
        this,
        asker.number,
        there -> {
          there.peers.onLoad(there.now(), askedAt, id, model, load);
          there.onRouterPayload(id, model, payload);
          ended.run();
        },
        () -> {});
  }

  /** Runs periodic work. Called several times per second. */
  void tick() {
    peers.onTick(now()).forEach(peer -> probeLoad(peer, "", () -> {}));
  }

  /** Runs an attempt locally, loading the model first if {@code cold} is set. */
  void run(SimulatedRun run, boolean cold) {
    if (cold) {
      model.await(run);
    } else if (model.isLoaded()) {
      offer(run);
    } else {
      run.failed(Failure.Kind.REFUSED, "not loaded");
    }
  }

  /** Submits a run to admission control. The model must be loaded. */
  void offer(SimulatedRun run) {
    mesh.observer()
        .onOffered(
            now(),
            admission == null ? workers.present() : admission.load(now()).inFlight(),
            mesh.servers());
    if (admission != null) {
      run.ticket().setCost(runTimes.workerNanos(run.request.model(), run.request.work()));
      applyChange(admission.offer(now(), run.ticket(), 1));
    } else if (workers.hasRoom(mesh.setup().queueCapacity())) {
      run.begin();
    } else {
      run.failed(Failure.Kind.OVERLOADED, "the queue is full");
    }
  }

  void ended(SimulatedRun run, long ranNanos) {
    if (admission != null) {
      runTimes.add(now(), run.request.model(), run.request.work(), ranNanos, ranNanos);
      applyChange(admission.onEnd(now(), run.ticket(), ranNanos));
    }
  }

  /** Cancels a queued run. Returns false if it was not queued. */
  boolean cancel(SimulatedRun run) {
    if (model.leave(run)) {
      return true;
    }
    return admission == null ? workers.cancel(run.job()) : admission.cancel(now(), run.ticket());
  }

  private static void applyChange(Admission.Change<SimulatedRun> change) {
    change.refused().forEach(out -> out.ticket().work().failed(Failure.Kind.OVERLOADED, out.why()));
    change.expired().forEach(out -> out.work().failed(Failure.Kind.EXPIRED, "waited too long"));
    change.run().forEach(ticket -> ticket.work().begin());
  }

  /** Runs an action now, or defers it while the node is hung. */
  void runOrDefer(Runnable action) {
    if (hung) {
      held.add(action);
    } else {
      action.run();
    }
  }

  void hang(boolean now) {
    hung = now;
    if (!hung) {
      List<Runnable> all = new ArrayList<>(held);
      held.clear();
      all.forEach(Runnable::run);
    }
  }

  /** Kills the node and fails its open requests. */
  void kill() {
    down = true;
    held.clear();
    model.clear();
    workers.clear();
    expected.clear();
    for (SimulatedRequest request : List.copyOf(open)) {
      request.onNodeKilled();
    }
    open.clear();
  }
}
