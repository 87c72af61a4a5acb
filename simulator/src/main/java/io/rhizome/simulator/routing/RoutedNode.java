// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.simulator.request.Cargo;
import io.rhizome.simulator.request.LoadDomain;
import io.rhizome.simulator.request.ModelRunner;
import io.rhizome.simulator.request.QueueRunner;
import io.rhizome.simulator.request.RequestNode;
import io.rhizome.simulator.request.WorkerRunner;
import io.rhizome.simulator.request.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** A node of a routing scenario, which has one model and one router. It is a site of its own. */
final class RoutedNode extends RequestNode implements LoadDomain.Routing {
  final RoutingMesh mesh;
  final Workers workers;
  final LoadDomain domain;

  /** The work that was routed to this node and has not started. Read by {@link Omniscient}. */
  final List<Expected> expected = new ArrayList<>();

  private final NodeId id;
  private final Router router;

  /** The actions that wait while the node hangs. */
  private final List<Runnable> deferred = new ArrayList<>();

  private State state = State.RUNNING;
  private boolean loaded;

  private enum State {
    RUNNING,
    HUNG,
    DOWN
  }

  /** The run time of an attempt at speed 1. Compared by identity. */
  static final class Expected {
    final double workNanos;

    Expected(double workNanos) {
      this.workNanos = workNanos;
    }
  }

  RoutedNode(RoutingMesh mesh, int number, Router router, SplittableRandom random) {
    super(mesh.fabric(), number, mesh.setup().processingNanos(), random);
    Setup setup = mesh.setup();
    Setup.Spec spec = setup.nodes().get(number);
    this.mesh = mesh;
    this.id = RoutingMesh.id(number);
    this.router = router;
    this.loaded = !spec.cold();
    workers = new Workers(mesh.fabric().time(), mesh.queue(), spec.workers(), spec.speed());
    ModelRunner runner =
        setup.admission() && spec.workers() > 0
            ? new WorkerRunner(this, workers, setup.queueCapacity())
            : new QueueRunner(this, workers, setup.queueCapacity(), setup.serviceNanos());
    domain = new LoadDomain(this, runner, this, setup.reports().ageNanos());
    domain.peers.retain(mesh.ids());
  }

  @Override
  public NodeId id() {
    return id;
  }

  @Override
  public boolean isRunning() {
    return state != State.DOWN;
  }

  @Override
  protected LoadDomain domain(String model) {
    return domain;
  }

  @Override
  public Router router(Request request) {
    return router;
  }

  @Override
  public List<Router> routers() {
    return List.of(router);
  }

  @Override
  public ClusterView view(LoadDomain own, Request request) {
    return new LearntView(this, request);
  }

  @Override
  protected boolean isLoaded(String model) {
    return loaded;
  }

  @Override
  protected void load(String model, Runnable ended) {
    mesh.observer().onLoad(site());
    Runnable finish =
        () -> {
          loaded = true;
          mesh.announceLoaded(this);
          ended.run();
        };
    mesh.queue().at(nowNanos() + mesh.setup().loadNanos(), ifRunning(finish));
  }

  @Override
  protected void onReceived(Request request) {
    mesh.observer().onPayload(site(), request);
  }

  @Override
  protected void onAttemptHere(Request request, Cargo cargo) {
    mesh.observer().onRun(site(), request, cargo.number());
  }

  @Override
  protected void onOffered(Request request) {
    mesh.observer().onOffered(nowNanos(), domain.runner.load().inFlight(), mesh.servers());
  }

  @Override
  protected void onProbe() {
    mesh.observer().onProbe(nowNanos());
  }

  @Override
  protected Runnable onChosen(NodeId holder, double workNanos) {
    List<Expected> there = mesh.node(RoutingMesh.number(holder)).expected;
    Expected work = new Expected(workNanos);
    there.add(work);
    return () -> there.remove(work);
  }

  @Override
  protected void execute(Runnable action) {
    switch (state) {
      case RUNNING -> action.run();
      case HUNG -> deferred.add(action);
      case DOWN -> {}
    }
  }

  /** Suspends or resumes a node that has not crashed. */
  void hang(boolean now) {
    if (isRunning()) {
      state = now ? State.HUNG : State.RUNNING;
      List<Runnable> due = List.copyOf(deferred);
      deferred.clear();
      due.forEach(this::execute);
    }
  }

  /** Kills the node and fails its open requests. */
  void kill() {
    state = State.DOWN;
    deferred.clear();
    resetRequests();
  }
}
