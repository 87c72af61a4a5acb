// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.ForecastComparison;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Rendezvous;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Chooses the engine that is expected to finish the answer first. To the costs of {@link
 * FirstToken} it adds, from each holder's {@link Forecast}, the time to load the model and the time
 * by which its tokens lag behind the fastest engine's. Engines that have not loaded the model
 * compete with those that have. Without forecasts, it decides as {@link FirstToken} does.
 *
 * <p>The requests of a batch slow each other: a prefill stalls all answers, and each context
 * lengthens all steps. Both grow with the prompts, so each request in flight adds a share of the
 * usual time to a first token. A prefill that repeats what another engine has cached is charged for
 * each of them too. The weights were tuned on the first halves of Mooncake's and Azure's
 * conversation traces.
 *
 * <p>Two rules come before the time. An engine that must push a model with a running request out of
 * memory is the last choice. Of the others, a preferred one with a free slot is the first.
 *
 * <p>An idle peer that has never answered is assumed to have {@link Forecast#ASSUMED_TOKEN_NANOS},
 * so it gets a trial from the users of a clearly slower engine. This node's own engine is assumed
 * to be as fast as the best. A holder without a forecast is assumed to be as slow as the slowest.
 *
 * <p>Equal engines are ordered with this node first, and then by {@link Rendezvous}, so that the
 * requests of all entry nodes share one load. Thread-safe.
 */
public final class FirstFinish implements Router {
  /** Differences below this come from the network, and must not scatter the loads of a model. */
  private static final double EQUAL_LOAD_NANOS = 20e6;

  /** The cost of each request in flight, in usual times to a first token. */
  private static final double CROWDING_WEIGHT = 0.5;

  /** The cost of a repeated prefill for each request in flight, in times of that prefill. */
  private static final double STALL_WEIGHT = 3;

  /** The most unseen requests, in standard deviations of a Poisson count of those in flight. */
  private static final double BURST_WEIGHT = 3;

  private final FirstToken firstToken = new FirstToken();
  private final SlotTrials trials = new SlotTrials();

  /** The classes of choices, the best first. */
  private enum Rank {
    PREFERRED,
    USUAL,
    /** A peer of which nothing is known, while this node's engine is free and fast enough. */
    UNTRIED,
    INTERRUPTING
  }

  private record Engine(NodeView node, Forecast forecast) {
    int running() {
      return Math.min(node.load().inFlight(), node.load().limit());
    }
  }

  private record Choice(Engine engine, Rank rank, double nanos) {}

  @Override
  public String name() {
    return "first_finish";
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Map<NodeId, Forecast> forecasts = view.forecasts();
    if (forecasts.isEmpty() || !request.isEntering()) {
      return firstToken.route(request, view, random);
    }
    Map<NodeId, Prefill> prefills = view.prefills();
    Candidates all = Candidates.withIdle(request, view);
    List<Engine> engines = engines(all, forecasts, prefills, random);
    if (engines.isEmpty()) {
      return firstToken.route(request, view, random);
    }
    List<Choice> choices = assess(all, engines, prefills, random);
    Choice best = best(all, choices, random);
    return all.choose(
        best.engine().node(),
        choices.stream()
            .filter(choice -> !choice.equals(best))
            .map(choice -> considered(request, choice, best))
            .toList());
  }

  /** Returns the engines to compare. A large mesh has more than one request can look at. */
  private static List<Engine> engines(
      Candidates all,
      Map<NodeId, Forecast> forecasts,
      Map<NodeId, Prefill> prefills,
      RandomGenerator random) {
    SortedMap<NodeId, NodeView> nodes = new TreeMap<>();
    Consumer<NodeView> add = node -> nodes.put(node.id(), node);
    all.draw(FirstToken.MAX_COMPARED, random).forEach(add);
    if (all.bound() > FirstToken.MAX_COMPARED) {
      Candidates.of(all.request(), all.view())
          .draw(FirstToken.MAX_COMPARED, random)
          .forEach(warm -> all.of(warm.id()).ifPresent(add));
      forecasts.keySet().forEach(id -> all.of(id).ifPresent(add));
      FirstToken.warmest(all, prefills).ifPresent(add);
    }
    Forecast slowest =
        nodes.keySet().stream()
            .flatMap(id -> Stream.ofNullable(forecasts.get(id)))
            .max(Comparator.comparingLong(Forecast::tokenNanos))
            .orElse(Forecast.unknown(false));
    List<Engine> engines = new ArrayList<>();
    for (NodeView node : nodes.values()) {
      Forecast told = forecasts.get(node.id());
      engines.add(
          new Engine(
              node,
              told == null
                  ? withSpeedOf(slowest, !all.isCold(node.id()))
                  : withAssumedSpeed(told, node, all.view().self())));
    }
    // A request without a prompt may be one to unload the model, and is not worth a load.
    if (prefills.isEmpty() && engines.stream().anyMatch(engine -> engine.forecast().loaded())) {
      engines.removeIf(engine -> !engine.forecast().loaded());
    }
    return engines;
  }

  private static Forecast withSpeedOf(Forecast other, boolean loaded) {
    return new Forecast(
        loaded, other.loadNanos(), other.promptByteNanos(), other.tokenNanos(), 0, 0, false, false);
  }

  private static Forecast withAssumedSpeed(Forecast told, NodeView node, NodeId self) {
    boolean untried =
        told.tokenNanos() == 0 && node.load().inFlight() == 0 && node.load().serviceNanos() == 0;
    return !untried || node.id().equals(self)
        ? told
        : new Forecast(
            told.loaded(),
            told.loadNanos(),
            told.promptByteNanos(),
            Forecast.ASSUMED_TOKEN_NANOS,
            told.answerTokens(),
            told.reloadNanos(),
            told.interrupts(),
            told.preferred());
  }

  private List<Choice> assess(
      Candidates all, List<Engine> engines, Map<NodeId, Prefill> prefills, RandomGenerator random) {
    Request request = all.request();
    NodeId self = all.view().self();
    ForecastComparison comparison = new ForecastComparison();
    engines.forEach(engine -> comparison.add(engine.forecast(), engine.node().load()));
    boolean servedHere =
        engines.stream()
            .anyMatch(engine ->
                engine.node().id().equals(self)
                    && engine.node().hasFreeSlot()
                    && comparison.lagNanos(engine.forecast()) == 0);
    Optional<NodeView> warmest = FirstToken.warmest(all, prefills);
    double crowdingNanos = CROWDING_WEIGHT * usualFirstTokenNanos(request, engines);
    int mostRunning = engines.stream().mapToInt(Engine::running).max().orElse(0);
    List<Choice> choices = new ArrayList<>();
    for (Engine engine : engines) {
      NodeView node = engine.node();
      Forecast forecast = engine.forecast();
      double repeatedNanos =
          warmest.map(warm -> firstToken.repeatedNanos(request, node, warm, prefills)).orElse(0.0);
      double nanos =
          firstTokenNanos(request, engine, FirstToken.prefillAt(node, prefills), comparison)
              + repeatedNanos
              + node.load().inFlight() * (crowdingNanos + STALL_WEIGHT * repeatedNanos)
              + (prefills.isEmpty() && forecast.loaded() ? 0 : comparison.lagNanos(forecast));
      if (forecast.loaded()
          && trials.isDue(all.view().nowNanos(), request.model(), node, mostRunning)) {
        nanos -= Math.max(0, node.load().queueNanos() - node.load().serviceNanos());
      }
      nanos += crowdingNanos * unseenRequests(node.load(), random);
      boolean untried = servedHere && firstToken.isUnmeasuredPeer(request, node, self, prefills);
      choices.add(new Choice(engine, rank(engine, untried), nanos));
    }
    return choices;
  }

  /**
   * Draws the requests that other entry nodes send at this moment. They all see the same loads, so
   * without chance a burst would go to one engine.
   */
  private static double unseenRequests(Load load, RandomGenerator random) {
    return BURST_WEIGHT * Math.sqrt(Math.max(0, load.inFlight() - 1)) * random.nextDouble();
  }

  /** Returns the median of the measured engines, which one very slow engine does not move. */
  private double usualFirstTokenNanos(Request request, List<Engine> engines) {
    double[] times =
        engines.stream()
            .mapToDouble(engine -> (double) firstToken.serviceNanos(request, engine.node()))
            .filter(nanos -> nanos > 0)
            .sorted()
            .toArray();
    return times.length == 0 ? 0 : times[(times.length - 1) / 2];
  }

  private static Rank rank(Engine engine, boolean untried) {
    Load load = engine.node().load();
    if (engine.forecast().interrupts()) {
      return Rank.INTERRUPTING;
    }
    if (engine.forecast().preferred()
        && load.inFlight() < load.limit()
        && load.queueNanos() <= engine.forecast().queuedLoadNanos()) {
      return Rank.PREFERRED;
    }
    return untried ? Rank.UNTRIED : Rank.USUAL;
  }

  private double firstTokenNanos(
      Request request, Engine engine, Prefill prefill, ForecastComparison comparison) {
    NodeView node = engine.node();
    Forecast forecast = engine.forecast();
    boolean timed = firstToken.serviceNanos(request, node) > 0;
    if (forecast.loaded() && (timed || forecast.tokenNanos() == 0)) {
      return firstToken.expectedNanos(request, node, prefill);
    }
    // The holder knows the length of its queue only for a model that it has timed since its start.
    double queue =
        Math.max(
            (double) (firstToken.queueNanos(request, node) - forecast.queuedLoadNanos()),
            timed ? 0 : node.load().pressure() * comparison.answerNanos(forecast));
    Estimate estimate = node.estimate(request.bytes());
    return queue
        + estimate.networkNanos()
        + estimate.transferNanos()
        + comparison.loadNanos(forecast)
        + comparison.prefillNanos(forecast, prefill);
  }

  private static Choice best(Candidates all, List<Choice> choices, RandomGenerator random) {
    NodeId self = all.view().self();
    Choice least =
        Collections.min(
            choices, Comparator.comparing(Choice::rank).thenComparingDouble(Choice::nanos));
    boolean loaded = least.engine().forecast().loaded();
    // An order that all nodes share would send each burst for a loaded model to one engine.
    long key = loaded ? random.nextLong() : Rendezvous.key(all.request().model());
    return choices.stream()
        .filter(choice ->
            choice.rank() == least.rank()
                && choice.nanos() <= least.nanos() + (loaded ? 0 : EQUAL_LOAD_NANOS))
        .min(
            Comparator.comparing((Choice choice) -> !choice.engine().node().id().equals(self))
                .thenComparingLong(choice -> Rendezvous.rank(choice.engine().node().id(), key)))
        .orElse(least);
  }

  private static RouteDecision.Considered considered(Request request, Choice choice, Choice best) {
    NodeView node = choice.engine().node();
    return new RouteDecision.Considered(
        node.id(),
        node.estimate(request.bytes()),
        verdict(choice, best),
        choice.rank() != best.rank());
  }

  private static String verdict(Choice choice, Choice best) {
    if (choice.rank() == best.rank()) {
      return choice.engine().forecast().loaded() ? "later finish" : "cold: later finish";
    }
    return switch (choice.rank()) {
      case INTERRUPTING -> "would push a model in use out of memory";
      case UNTRIED -> "not measured, and this node's engine is free";
      case PREFERRED, USUAL -> "another machine is preferred";
    };
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    firstToken.onLoad(nowNanos, model, node, load);
    trials.onLoad(nowNanos, model, node, load);
  }

  @Override
  public void onSent(long nowNanos, Request request, RouteDecision decision) {
    if (decision.action() instanceof RouteDecision.Action.Forward forward) {
      trials.onSent(nowNanos, request.model(), forward.holder());
    }
  }
}
