// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchConfig;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchDriver.Report;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouterPayload;
import io.rhizome.scheduler.Step;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptLookup;
import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.mesh.MeshLinks.Traffic;
import io.rhizome.simulator.routing.HopErrors;
import io.rhizome.simulator.scenario.ModelSetup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A request at one node of a simulated mesh. Runs its attempts here, or forwards them. */
final class MeshRequest implements DispatchDriver.Port {
  private final MeshNode node;
  private final MeshDomain domain;
  private final Cargo cargo;
  private final Request request;
  private final Caller caller;
  private final long arrivedNanos;
  private final long deadlineNanos;
  private final DispatchDriver driver;
  private final List<Remote> remotes = new ArrayList<>(1);

  /** Null unless a prompt entered the mesh here. */
  private @Nullable PromptLookup lookup;

  private boolean routed;

  /** The client, or the node that forwarded the request. Its methods are called at this node. */
  interface Caller {
    void onFirstToken();

    void onAnswer(Served served, Report report);

    void onError(DispatchError error, Report report);

    /** Called when this node crashes. */
    void onReset();
  }

  /** The origin of an answer. */
  record Served(Machine machine, int hops, List<String> relays, int cachedTokens) {
    /** Adds the sites that the request passed earlier. */
    Served after(List<String> earlier) {
      return new Served(
          machine, hops, Stream.concat(earlier.stream(), relays.stream()).toList(), cachedTokens);
    }
  }

  /** The part of a request that is the same at all nodes. */
  static final class Cargo {
    /** The size of one token as an event of an OpenAI stream. */
    private static final long STREAMED_TOKEN_BYTES = 200;

    final Arrivals.Item item;
    final ModelSetup model;

    /** The bytes between sites so far. */
    long bytes;

    Cargo(Arrivals.Item item, ModelSetup model) {
      this.item = item;
      this.model = model;
    }

    long answerBytes() {
      TraceRequest prompt = item.prompt();
      return prompt == null ? model.answer().bytes() : prompt.outputTokens() * STREAMED_TOKEN_BYTES;
    }
  }

  MeshRequest(MeshNode node, Cargo cargo, Request asked, long deadlineNanos, Caller caller) {
    NodePolicy.Limits limits = node.policy.limits(asked);
    this.node = node;
    this.domain = node.domain(asked.model());
    this.cargo = cargo;
    this.request = limits.repeatable() ? asked : asked.once();
    this.caller = caller;
    this.arrivedNanos = node.nowNanos();
    this.deadlineNanos =
        arrivedNanos + Math.min(deadlineNanos - arrivedNanos, limits.timeoutNanos());
    Dispatch dispatch =
        new Dispatch(
            request,
            domain.router(request),
            this.deadlineNanos,
            DispatchConfig.DEFAULT.atMost(limits.maxAttempts()),
            node.resilience,
            node.random);
    this.driver = new DispatchDriver(this, domain.peers, request, dispatch);
  }

  /** Routes the request. A prompt that enters here first waits for the holders' reports. */
  void start() {
    node.open.add(this);
    node.process(this::lookUp);
  }

  private void lookUp() {
    TraceRequest traced = cargo.item.prompt();
    if (traced == null || !request.isEntering()) {
      route();
      return;
    }
    EngineRunner engine = (EngineRunner) domain.runner;
    PromptLookup asking = new PromptLookup(traced.prompt(), engine.history);
    lookup = asking;
    PromptLookup.Probes probes =
        asking.begin(request, domain.view(request), engine.cache, engine::forecast);
    domain.probeLoad(probes.background(), request.model());
    probes.awaited().forEach((peer, prompt) -> ask(asking, peer, prompt));
    schedule(this::route, arrivedNanos + (probes.awaited().isEmpty() ? 0 : probes.waitNanos()));
  }

  private void ask(PromptLookup asking, NodeId peer, Prompt prompt) {
    domain.probe(
        peer,
        request.model(),
        prompt,
        (cached, load) -> {
          if (cached != null) {
            asking.onReport(peer, cached, load.serviceNanos());
          }
        },
        () -> {
          asking.onProbeEnded(peer);
          if (asking.isComplete()) {
            route();
          }
        });
  }

  private void route() {
    if (!routed) {
      routed = true;
      driver.start();
    }
  }

  @Override
  public ClusterView view() {
    return lookup == null ? domain.view(request) : lookup.over(domain.view(request));
  }

  @Override
  public Attempt attempt(Step.RunHere step) {
    return new Local(step);
  }

  @Override
  public Attempt attempt(Step.Forward step) {
    return new Remote(step);
  }

  @Override
  public void probeLoad(Step.ProbeLoad step) {
    domain.probeLoad(step.nodes(), request.model());
  }

  @Override
  public void askLoad(NodeId peer, String router, Runnable ended) {
    domain.probe(peer, request.model(), Prompt.NONE, (cached, load) -> {}, ended);
  }

  @Override
  public void onUnresponsive(NodeId peer, boolean connection) {
    domain.onFailure(peer, connection);
  }

  @Override
  public void onPayload(NodeId peer, RouterPayload payload) {
    domain.peers.onPayload(node.nowNanos(), peer, request.model(), payload);
  }

  @Override
  public Runnable schedule(Runnable task, long atNanos) {
    return node.run.simulation.queue().cancellableAt(atNanos, node.ifRunning(task));
  }

  @Override
  public void onFailed(DispatchError error) {
    node.open.remove(this);
    caller.onError(error, report(error.kind() == DispatchError.Kind.OVERLOADED));
  }

  private void answer(Attempt attempt, Served served, @Nullable Report report) {
    if (driver.onAnswer(attempt, report)) {
      node.open.remove(this);
      caller.onAnswer(served, report(false));
    }
  }

  private Report report(boolean overloaded) {
    Load load = domain.reportedLoad(request.model());
    DispatchDriver.RelayedLoad other =
        overloaded ? HopErrors.elsewhere(request, view(), node.random) : null;
    long elapsedNanos = node.nowNanos() - arrivedNanos;
    return new Report(
        load, elapsedNanos, load.queueNanos(), domain.payload(request.model()), other);
  }

  private void cancel() {
    node.open.remove(this);
    driver.end();
  }

  /** Ends the request because its node has crashed. */
  void onCrash() {
    cancel();
    caller.onReset();
  }

  /** Breaks the attempts at a peer. */
  void onDeath(NodeId peer) {
    List.copyOf(remotes).stream()
        .filter(each -> peer.equals(each.step.to()))
        .forEach(Remote::broke);
  }

  /** An attempt at this node, which first loads the model if the router allowed that. */
  private final class Local extends Attempt implements ModelRunner.Listener {
    private final boolean cold;
    private Runnable withdraw = () -> {};

    Local(Step.RunHere step) {
      super(step);
      cold = step.cold();
    }

    @Override
    protected void begin() {
      if (cold && !isLoaded() && node.models.has(request.model())) {
        node.bring(request.model(), Residency.State.READY, error -> run());
      } else {
        run();
      }
    }

    private boolean isLoaded() {
      return node.models.is(request.model(), Residency.State.READY);
    }

    private void run() {
      if (!isLoaded()) {
        onRefused(new Failure(Failure.Kind.REFUSED, "not loaded"));
      } else if (driver.isPending(this)) {
        node.models.countRequest(request.model());
        withdraw = domain.runner.run(request, cargo.item, deadlineNanos, this);
      }
    }

    @Override
    protected void cancel() {
      withdraw.run();
    }

    @Override
    public void onFirstToken() {
      if (driver.onHead(this)) {
        caller.onFirstToken();
      }
    }

    @Override
    public void onEnd(int cachedTokens) {
      answer(
          this,
          new Served(node.machine, request.path().visited().size(), List.of(), cachedTokens),
          null);
    }

    @Override
    public void onRefused(Failure failure) {
      driver.onFailure(this, failure, null);
    }
  }

  /** An attempt at a peer. The methods of {@link Caller} run there, and send a message back. */
  private final class Remote extends Attempt implements Caller, MeshCall.Listener {
    private final Step.Forward step;
    private final MeshCall call;
    private @Nullable MeshRequest there;
    private boolean streaming;

    Remote(Step.Forward step) {
      super(step);
      this.step = step;
      call = new MeshCall(node, step.to(), Traffic.REQUEST, request.bytes(), this);
    }

    @Override
    protected void begin() {
      remotes.add(this);
      call.start(request.repeatable());
    }

    @Override
    public boolean mayPass(NodeId relay) {
      ClusterView view = view();
      return view.rules(request).checkTransit(view, relay) == null;
    }

    @Override
    public void onCrossed(long bytes) {
      cargo.bytes += bytes;
    }

    @Override
    protected void onQuiet() {
      call.onQuiet();
    }

    @Override
    public void onStalled() {
      driver.onStalled(this);
    }

    @Override
    public void onBroken(boolean sent) {
      driver.onBroken(
          this,
          sent
              ? new Failure(Failure.Kind.BROKEN, "connection lost")
              : new Failure(Failure.Kind.REFUSED, "connection refused"));
    }

    @Override
    public void onArrived(MeshCall arrived, MeshNode peer) {
      cancelThere();
      Request onward = request.forwardedBy(node.id(), step.target());
      there = new MeshRequest(peer, cargo, onward, peer.nowNanos() + step.timeoutNanos(), this);
      there.start();
    }

    @Override
    protected void cancel() {
      call.cancel(this::cancelThere);
    }

    private void cancelThere() {
      Optional.ofNullable(there).ifPresent(MeshRequest::cancel);
    }

    private void broke() {
      call.end();
      onBroken(true);
    }

    private void reply(long bytes, Runnable arrival) {
      call.reply(bytes, () -> node.process(arrival));
    }

    @Override
    public void onFirstToken() {
      reply(0, this::receiveFirstToken);
    }

    private void receiveFirstToken() {
      TraceRequest traced = cargo.item.prompt();
      if (traced != null && !streaming && driver.onHead(this)) {
        streaming = true;
        ((EngineRunner) domain.runner).history.onAnswered(step.holder(), traced.prompt());
        caller.onFirstToken();
      }
    }

    @Override
    public void onAnswer(Served served, Report report) {
      reply(
          cargo.answerBytes(),
          () -> {
            // Jitter may let the end of a short stream overtake its start.
            receiveFirstToken();
            call.end();
            Machine next = node.run.machine(step.to());
            List<String> forwarder =
                next.equals(served.machine()) ? List.of() : List.of(next.site().name());
            answer(this, served.after(forwarder).after(call.relaySites()), report);
          });
    }

    @Override
    public void onError(DispatchError error, Report report) {
      reply(
          0,
          () -> {
            call.end();
            driver.onFailure(this, HopErrors.failure(error), report);
          });
    }

    @Override
    public void onReset() {
      reply(0, this::broke);
    }
  }
}
