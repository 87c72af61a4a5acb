// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchConfig;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchDriver.RelayedLoad;
import io.rhizome.scheduler.DispatchDriver.Report;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouterPayload;
import io.rhizome.scheduler.Step;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A request at one node. Runs attempts locally or forwards them, and reports the outcome to the
 * sender.
 */
final class SimulatedRequest implements DispatchDriver.Port {
  private static final long NEVER = Long.MAX_VALUE;

  private final RoutedNode node;
  private final ClientRequest call;
  private final Request request;
  private final WorkerTask job;
  private final long deadlineNanos;
  private final @Nullable Remote sender;
  private final DispatchDriver driver;
  private final long arrivedNanos;

  /** False for a copy, whose answer no client waits for. */
  private final boolean awaited;

  private boolean owesCopies;
  private boolean ended;
  private int slot;

  private SimulatedRequest(
      RoutedNode node,
      ClientRequest call,
      Request request,
      WorkerTask job,
      long deadlineNanos,
      @Nullable Remote sender,
      boolean awaited) {
    this.node = node;
    this.call = call;
    this.request = request;
    this.job = job;
    this.deadlineNanos = deadlineNanos;
    this.sender = sender;
    this.awaited = awaited;
    this.owesCopies = sender == null && awaited && !call.copies().isEmpty();
    this.arrivedNanos = node.now();
    Dispatch dispatch =
        new Dispatch(
            request,
            node.router,
            deadlineNanos,
            DispatchConfig.DEFAULT,
            node.resilience,
            node.random);
    this.driver = new DispatchDriver(this, node.peers, request, dispatch);
    this.slot = node.open.size();
    node.open.add(this);
  }

  /** Starts a client request at its entry node. */
  static void begin(RoutedNode node, ClientRequest call) {
    WorkerTask job = new WorkerTask(call.workNanos());
    new SimulatedRequest(node, call, call.request(), job, call.deadlineNanos(), null, true)
        .driver.start();
  }

  Request request() {
    return request;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  @Override
  public ClusterView view() {
    return node.view(request);
  }

  @Override
  public Attempt attempt(Step.RunHere step) {
    sendCopies(node.id);
    return new Local(step, jobAt(node));
  }

  @Override
  public Attempt attempt(Step.Forward step) {
    sendCopies(step.holder());
    return new Remote(step, jobAt(node.mesh.node(RoutingMesh.number(step.holder()))));
  }

  /** Sends a copy to each replica but the one that the router chose for the first attempt. */
  private void sendCopies(NodeId chosen) {
    if (!owesCopies) {
      return;
    }
    owesCopies = false;
    Iterator<Double> works = call.copies().iterator();
    for (NodeId replica : request.path().only()) {
      if (!replica.equals(chosen)) {
        Request copy = request.withPath(request.path().withOnly(new TreeSet<>(List.of(replica))));
        WorkerTask task = new WorkerTask(works.next());
        // A later event, because the router is still deciding on the original.
        Runnable unused =
            schedule(
                () ->
                    new SimulatedRequest(node, call, copy, task, deadlineNanos, null, false)
                        .driver.start(),
                node.now());
      }
    }
  }

  /**
   * Returns the task for an attempt. Reuses the task that came with the request unless another
   * attempt has used it.
   */
  private WorkerTask jobAt(RoutedNode holder) {
    if (job.line == holder.expected && driver.isIdle()) {
      return job;
    }
    WorkerTask fresh = new WorkerTask(job.workNanos);
    fresh.expect(holder.expected);
    return fresh;
  }

  @Override
  public void probeLoad(Step.ProbeLoad step) {
    node.probeLoad(step.nodes(), request.model());
  }

  @Override
  public void askLoad(NodeId peer, String router, Runnable done) {
    node.probeLoad(peer, request.model(), done);
  }

  @Override
  public void onRejected(Attempt attempt, Failure failure) {
    (attempt instanceof Local local ? local.run.job() : ((Remote) attempt).run).unexpect();
  }

  @Override
  public void onUnresponsive(NodeId peer, boolean connection) {
    node.onPeerFailure(RoutingMesh.number(peer), connection);
  }

  @Override
  public void onPayload(NodeId peer, RouterPayload payload) {
    node.onRouterPayload(peer, request.model(), payload);
  }

  @Override
  public Runnable schedule(Runnable task, long atNanos) {
    return node.mesh.queue().cancellableAt(atNanos, () -> node.runOrDefer(task));
  }

  @Override
  public void onFailed(DispatchError error) {
    end(HopErrors.failure(error));
  }

  private void end(@Nullable Failure failure) {
    close();
    Remote from = sender;
    if (from == null) {
      tellClient(failure == null ? null : failure.kind());
      return;
    }
    Load load = node.peers.report(node.now(), node.reportedLoad(), request.model());
    RouterPayload payload = node.routerPayload(request.model());
    boolean full = failure != null && failure.kind() == Failure.Kind.OVERLOADED;
    RelayedLoad other = full ? HopErrors.elsewhere(request, node.view(request), node.random) : null;
    Report report = new Report(load, node.now() - arrivedNanos, load.queueNanos(), payload, other);
    node.mesh.send(node, from.origin().number, there -> from.ended(failure, report), () -> {});
  }

  private void tellClient(Failure.@Nullable Kind failure) {
    if (awaited) {
      node.mesh.observer().onEnded(node.now(), call, failure);
    }
  }

  private void close() {
    ended = true;
    int last = node.open.size() - 1;
    SimulatedRequest moved = node.open.remove(last);
    if (moved != this) {
      node.open.set(slot, moved);
      moved.slot = slot;
    }
  }

  /** Ends the request because its sender cancelled it. */
  private void cancelled() {
    if (!ended) {
      driver.end();
      close();
    }
  }

  /** Ends the request because its node was killed. */
  void onNodeKilled() {
    ended = true;
    driver.end();
    Remote from = sender;
    if (from == null) {
      tellClient(Failure.Kind.BROKEN);
    } else {
      node.mesh.reset(node, from.origin(), () -> from.broken(Failure.Kind.BROKEN));
    }
  }

  /** An attempt on this node's own workers. */
  final class Local extends Attempt {
    private final SimulatedRun run;
    private final boolean cold;

    private Local(Step.RunHere step, WorkerTask job) {
      super(step);
      this.run = new SimulatedRun(node, SimulatedRequest.this, this, job);
      this.cold = step.cold();
    }

    @Override
    protected void begin() {
      node.mesh.observer().onRun(node.number, request, call);
      node.run(run, cold);
    }

    @Override
    protected void cancel() {
      run.job().unexpect();
      if (!node.down) {
        run.cancel();
      }
    }

    void answered() {
      node.runOrDefer(
          () -> {
            if (driver.onAnswer(this, null)) {
              end(null);
            }
          });
    }

    void failed(Failure failure) {
      driver.onFailure(this, failure, null);
    }
  }

  /** An attempt at another node. */
  private final class Remote extends Attempt {
    private final Step.Forward step;
    private final int peer;
    private final WorkerTask run;
    private @Nullable SimulatedRequest there;

    private Remote(Step.Forward step, WorkerTask run) {
      super(step);
      this.step = step;
      this.peer = RoutingMesh.number(step.to());
      this.run = run;
    }

    private RoutedNode origin() {
      return node;
    }

    @Override
    protected void begin() {
      Request onward = request.forwardedBy(node.id, step.target());
      node.mesh.send(
          node,
          peer,
          to -> {
            node.mesh.observer().onPayload(to.number, onward, call);
            long deadline = deadlineNanos == NEVER ? NEVER : to.now() + step.timeoutNanos();
            SimulatedRequest arrived =
                new SimulatedRequest(to, call, onward, run, deadline, this, true);
            there = arrived;
            arrived.driver.start();
          },
          () -> broken(Failure.Kind.REFUSED));
    }

    @Override
    protected void cancel() {
      if (node.down) {
        run.unexpect();
        return;
      }
      node.mesh.send(
          node,
          peer,
          to -> {
            SimulatedRequest arrived = there;
            run.unexpect();
            if (arrived != null) {
              arrived.cancelled();
            }
          },
          () -> {});
    }

    private void ended(@Nullable Failure failure, Report report) {
      if (failure != null) {
        driver.onFailure(this, failure, report);
      } else if (driver.onAnswer(this, report)) {
        end(null);
      }
    }

    private void broken(Failure.Kind kind) {
      driver.onBroken(this, new Failure(kind, "connection lost"));
    }
  }
}
