// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.placement.SimModels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Clients of a simulated mesh. The default router chooses among the holders that the entry node
 * knows from gossip, and sees their true load. A request that finds no copy is repeated.
 */
final class SimTraffic {
  /** The mean of the exponential run times. */
  static final long SERVICE_NANOS = 20_000_000;

  private static final Duration RETRY = Duration.ofMillis(100);

  private final SimPlacementMesh mesh;
  private final Routers routers = new Routers(List.of());
  private final Map<NodeId, Server> servers = new LinkedHashMap<>();
  private final List<Answer> answers = new ArrayList<>();
  private int sent;

  /**
   * An answered request.
   *
   * @param hit true if its first attempt found the model in memory
   */
  record Answer(String model, long sentNanos, long latencyNanos, boolean hit) {}

  private record Attempt(SimPlacementNode entry, String model, long sentNanos, boolean hit) {
    Attempt missed() {
      return new Attempt(entry, model, sentNanos, false);
    }
  }

  private final class Server {
    final Router router = routers.create(Routers.DEFAULT, Collections.emptySortedMap());
    final PriorityQueue<Long> coresFreeNanos =
        new PriorityQueue<>(Collections.nCopies(SimModels.CORES, 0L));
    int inFlight;

    Load load() {
      return new Load(
          inFlight, SimModels.CORES, coresFreeNanos.element() - mesh.nowNanos(), SERVICE_NANOS);
    }
  }

  SimTraffic(SimPlacementMesh mesh) {
    this.mesh = mesh;
  }

  /**
   * Sends Poisson traffic through random nodes of a region, starting now, for the given duration.
   */
  void offer(String region, double perSecond, Duration duration, Supplier<String> models) {
    Duration gap = Duration.ofNanos(exponential(1e9 / perSecond));
    if (gap.compareTo(duration) < 0) {
      mesh.simulation.after(
          gap,
          () -> {
            send(region, models.get());
            offer(region, perSecond, duration.minus(gap), models);
          });
    }
  }

  /** Sends one request through a random node of a region. */
  void send(String region, String model) {
    List<SimPlacementNode> entries = mesh.nodes(region);
    SimPlacementNode entry = entries.get(mesh.random.nextInt(entries.size()));
    entry.countEntry(model);
    sent++;
    route(new Attempt(entry, model, mesh.nowNanos(), true));
  }

  /** Waits for all answers and returns the answers to the requests sent in the given period. */
  List<Answer> answers(long fromNanos, Duration period) {
    mesh.secondsUntil(
        "all requests are answered",
        () -> mesh.nowNanos() >= fromNanos + period.toNanos() && answers.size() == sent);
    return answers.stream()
        .filter(
            answer ->
                answer.sentNanos() >= fromNanos
                    && answer.sentNanos() < fromNanos + period.toNanos())
        .toList();
  }

  private void route(Attempt attempt) {
    SimPlacementNode entry = attempt.entry();
    RouteDecision.Action action =
        server(entry.gossip.id())
            .router
            .route(Request.entering(attempt.model(), 0, 0), new EntryView(entry), mesh.random)
            .action();
    if (action instanceof RouteDecision.Action.Forward forward) {
      mesh.node(forward.holder())
          .ifPresentOrElse(
              holder -> mesh.send(entry, holder, () -> arrive(holder, attempt)),
              () -> retry(attempt));
    } else {
      arrive(entry, attempt);
    }
  }

  private void retry(Attempt attempt) {
    mesh.simulation.after(RETRY, () -> route(attempt.missed()));
  }

  private void arrive(SimPlacementNode node, Attempt attempt) {
    if (node.models.is(attempt.model(), Residency.State.READY)) {
      run(node, attempt);
    } else if (node.models.is(attempt.model(), Residency.State.EVICTED)) {
      node.models.change(
          attempt.model(),
          Residency.State.READY,
          () -> false,
          error -> arrive(node, attempt.missed()));
    } else {
      retry(attempt);
    }
  }

  private void run(SimPlacementNode node, Attempt attempt) {
    Server server = server(node.gossip.id());
    long runNanos = exponential(SERVICE_NANOS);
    long endNanos = Math.max(mesh.nowNanos(), server.coresFreeNanos.remove()) + runNanos;
    server.coresFreeNanos.add(endNanos);
    server.inFlight++;
    node.models.countRequest(attempt.model());
    mesh.simulation.after(
        Duration.ofNanos(endNanos - mesh.nowNanos()),
        () -> {
          server.inFlight--;
          node.countRun(attempt.model(), runNanos);
          mesh.send(
              node,
              attempt.entry(),
              () ->
                  answers.add(
                      new Answer(
                          attempt.model(),
                          attempt.sentNanos(),
                          mesh.nowNanos() - attempt.sentNanos(),
                          attempt.hit())));
        });
  }

  private Server server(NodeId id) {
    return servers.computeIfAbsent(id, first -> new Server());
  }

  private long exponential(double mean) {
    return (long) (-mean * StrictMath.log(1 - mesh.random.nextDouble()));
  }

  private final class EntryView implements ClusterView {
    private final SimPlacementNode entry;
    private final MembershipView membership;

    EntryView(SimPlacementNode entry) {
      this.entry = entry;
      membership = entry.membership();
    }

    @Override
    public NodeId self() {
      return membership.self();
    }

    @Override
    public long nowNanos() {
      return mesh.nowNanos();
    }

    @Override
    public Holders holders(String model) {
      SortedMap<Long, List<NodeId>> warm = new TreeMap<>();
      SortedMap<Long, List<NodeId>> evicted = new TreeMap<>();
      Residency wanted = new Residency(model, 1, "", Residency.State.READY);
      for (Member member : membership.members().values()) {
        List<Residency> held = member.state().models();
        int at = Collections.binarySearch(held, wanted, Comparator.comparing(Residency::model));
        if (at >= 0 && member.status().usable() && held.get(at).state().isServed()) {
          (held.get(at).state() == Residency.State.READY ? warm : evicted)
              .computeIfAbsent(1L, version -> new ArrayList<>())
              .add(member.id());
        }
      }
      return new Holders(warm, evicted, evicted);
    }

    @Override
    public Optional<NodeView> node(NodeId id) {
      return membership
          .member(id)
          .map(
              member ->
                  new NodeView(
                      id,
                      NodeView.Standing.WELL,
                      member.reachability(),
                      member.rttNanos(),
                      0,
                      server(id).load(),
                      0,
                      0,
                      entry.place(member)));
    }

    @Override
    public RouteRules rules(Request request) {
      return RouteRules.NONE;
    }
  }
}
