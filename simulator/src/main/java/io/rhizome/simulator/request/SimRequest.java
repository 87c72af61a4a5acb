// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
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
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Trail;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request at one simulated node. Runs its attempts here, or forwards them. */
public final class SimRequest implements DispatchDriver.Port {
  private static final long NEVER = Long.MAX_VALUE;

  private final RequestNode node;
  private final LoadDomain domain;
  private final Cargo cargo;
  private final Request request;

  /** The message in which the request came. */
  private final Message arrival;

  private final Caller caller;
  private final long arrivedNanos;
  private final long deadlineNanos;
  private final DispatchDriver driver;
  private final List<Remote> remotes = new ArrayList<>(1);

  /** Null unless a prompt entered the mesh here. */
  private @Nullable PromptLookup lookup;

  private boolean routed;

  /** The client, or the node that forwarded the request. Its methods are called at this node. */
  public interface Caller {
    /** Called before each attempt, with its holder. */
    default void onAttempt(NodeId holder) {}

    /** Called when a streamed answer begins. */
    default void onFirstToken() {}

    void onAnswer(Served served, Report report);

    void onError(DispatchError error, Report report);

    /** Called when this node crashes. */
    void onReset();
  }

  /**
   * The origin of an answer.
   *
   * @param hops the times that the request was forwarded
   * @param trail the sites that the request passed
   * @param answerTrail the sites that the answer has passed so far
   */
  public record Served(NodeId node, int hops, int cachedTokens, Trail trail, Trail answerTrail) {}

  /** Creates a request that has come to a node in a message. */
  public SimRequest(
      RequestNode node,
      Cargo cargo,
      Request asked,
      Message arrival,
      long deadlineNanos,
      Caller caller) {
    RequestNode.Limits limits = node.limits(asked);
    this.node = node;
    this.domain = node.domain(asked.model());
    this.cargo = cargo;
    this.request = limits.repeatable() ? asked : asked.once();
    this.arrival = arrival;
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
  public void start() {
    node.open.add(this);
    node.process(this::lookUp);
  }

  private void lookUp() {
    TraceRequest traced = cargo.prompt;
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
    caller.onAttempt(node.id());
    return new Local(step);
  }

  @Override
  public Attempt attempt(Step.Forward step) {
    caller.onAttempt(step.holder());
    return new Remote(step);
  }

  @Override
  public void probeLoad(Step.ProbeLoad step) {
    domain.probeLoad(step.nodes(), request.model());
  }

  @Override
  public void askLoad(NodeId peer, String router, Runnable ended) {
    domain.probe(peer, request.model(), ended);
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
    return node.fabric.events().cancellableAt(atNanos, node.ifRunning(task));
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
    private final Runnable settle = node.onChosen(node.id(), cargo.workNanos);
    private Runnable withdraw = () -> {};

    Local(Step.RunHere step) {
      super(step);
      cold = step.cold();
    }

    @Override
    protected void begin() {
      String model = request.model();
      cargo.follow(arrival);
      node.onAttemptHere(request, cargo);
      if (!cold || node.isLoaded(model)) {
        run();
      } else if (node.coldLoads.hasRoom(model)) {
        cargo.onColdLoad();
        withdraw = node.coldLoads.await(model, this::run);
      } else {
        onRefused(
            new Failure(Failure.Kind.OVERLOADED, "too many requests wait for it to be loaded"));
      }
    }

    private void run() {
      if (!node.isLoaded(request.model())) {
        onRefused(new Failure(Failure.Kind.REFUSED, "not loaded"));
      } else if (driver.isPending(this)) {
        node.onOffered(request);
        withdraw = domain.runner.run(request, cargo, deadlineNanos, this);
      }
    }

    @Override
    protected void cancel() {
      settle.run();
      withdraw.run();
    }

    @Override
    public void onStart() {
      settle.run();
    }

    @Override
    public void onFirstToken() {
      if (driver.onHead(this)) {
        caller.onFirstToken();
      }
    }

    @Override
    public void onEnd(int cachedTokens) {
      int hops = request.path().visited().size();
      Served served =
          new Served(node.id(), hops, cachedTokens, arrival.trail(), Trail.at(node.site()));
      node.execute(() -> answer(this, served, null));
    }

    @Override
    public void onRefused(Failure failure) {
      settle.run();
      node.execute(() -> driver.onFailure(this, failure, null));
    }
  }

  /** An attempt at a peer. The methods of {@link Caller} run there, and send a message back. */
  private final class Remote extends Attempt implements Caller, PeerCall.Listener {
    private final Step.Forward step;
    private final PeerCall call;
    private final Runnable settle;
    private @Nullable SimRequest there;
    private boolean streaming;

    Remote(Step.Forward step) {
      super(step);
      this.step = step;
      settle = node.onChosen(step.holder(), cargo.workNanos);
      PeerCall.Content content =
          new PeerCall.Content(Traffic.REQUEST, request.bytes(), arrival.trail(), cargo);
      call = new PeerCall(node, step.to(), content, this);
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
    public void onSent(Message message) {
      cargo.follow(message);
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
      settle.run();
      driver.onBroken(
          this,
          sent
              ? new Failure(Failure.Kind.BROKEN, "connection lost")
              : new Failure(Failure.Kind.REFUSED, "connection refused"));
    }

    @Override
    public void onArrived(PeerCall arrived, RequestNode peer, Message message) {
      cancelThere();
      Request onward = request.forwardedBy(node.id(), step.target());
      long deadline = deadlineNanos == NEVER ? NEVER : peer.nowNanos() + step.timeoutNanos();
      peer.onReceived(onward);
      there = new SimRequest(peer, cargo, onward, message, deadline, this);
      there.start();
    }

    @Override
    protected void cancel() {
      settle.run();
      call.cancel(this::cancelThere);
    }

    private void cancelThere() {
      if (there != null) {
        there.cancel();
      }
    }

    private void broke() {
      call.end();
      onBroken(true);
    }

    /** Sends a message without payload back. */
    private Message reply(Runnable arrive) {
      return call.reply(0, Trail.at(node.fabric.node(step.to()).site()), message -> arrive.run());
    }

    @Override
    public void onAttempt(NodeId holder) {
      settle.run();
    }

    @Override
    public void onFirstToken() {
      Message _ = reply(this::receiveFirstToken);
    }

    private void receiveFirstToken() {
      TraceRequest traced = cargo.prompt;
      if (traced != null && !streaming && driver.onHead(this)) {
        streaming = true;
        ((EngineRunner) domain.runner).history.onAnswered(step.holder(), traced.prompt());
        caller.onFirstToken();
      }
    }

    @Override
    public void onAnswer(Served served, Report report) {
      cargo.followAnswer(
          call.reply(
              cargo.answerBytes(),
              served.answerTrail(),
              message -> {
                // Jitter may let the end of a short stream overtake its start.
                receiveFirstToken();
                call.end();
                Served here =
                    new Served(
                        served.node(),
                        served.hops(),
                        served.cachedTokens(),
                        served.trail(),
                        message.trail());
                answer(this, here, report);
              }));
    }

    @Override
    public void onError(DispatchError error, Report report) {
      settle.run();
      cargo.followAnswer(
          reply(() -> {
            call.end();
            driver.onFailure(this, HopErrors.failure(error), report);
          }));
    }

    @Override
    public void onReset() {
      Message _ = reply(this::broke);
    }
  }
}
