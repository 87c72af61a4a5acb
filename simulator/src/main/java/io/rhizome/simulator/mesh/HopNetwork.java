// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.hop.NextHopRouter;
import io.rhizome.simulator.hop.NextHopRouter.Neighbour;
import io.rhizome.simulator.hop.NextHopRouter.Packet;
import io.rhizome.simulator.hop.NextHopRouter.Site;
import io.rhizome.simulator.hop.NextHopSource;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLinks.Traffic;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Carries the messages between nodes as a {@link NextHopRouter} at each site decides. A site queues
 * messages in order of arrival, and asks its router about the first when it is free to send.
 */
final class HopNetwork {
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final int MAX_HOPS = 255;
  private static final int MAX_QUEUED = 10_000;
  private static final long MAX_AGE_NANOS = Duration.ofMinutes(10).toNanos();

  /** The headers of an acknowledgement or an advert, and each number with its name. */
  private static final int DATAGRAM_BYTES = 48;

  private static final int NUMBER_BYTES = 16;

  private final MeshRun run;
  private final NextHopSource routers;
  private final SplittableRandom random;
  private final IdealGossipPaths gossip;

  /** The sites that are up, by their numbers. */
  private final Map<Integer, Station> stations = new TreeMap<>();

  private long packets;

  /**
   * A message. {@code crossed} is told its bytes on each link, and {@code arrive} the sites between
   * its ends.
   */
  record Message(
      Location from,
      Location to,
      Traffic kind,
      long bytes,
      LongConsumer crossed,
      Consumer<List<String>> arrive) {}

  /**
   * A message at the site that it reached at {@code arrivedNanos}, with the sites that it has left.
   */
  private record Stop(
      long id, Message message, long sentNanos, long arrivedNanos, List<String> left) {}

  HopNetwork(MeshRun run, NextHopSource routers, SplittableRandom random) {
    this.run = run;
    this.routers = routers;
    this.random = random;
    gossip = new IdealGossipPaths(run);
    run.simulation.after(Duration.ZERO, this::runRound);
  }

  /** Sends a message to another site. It may be lost without notice. */
  void send(Message message) {
    station(message.from())
        .ifPresent(
            source ->
                source.enqueue(new Stop(packets++, message, nowNanos(), nowNanos(), List.of())));
  }

  private void runRound() {
    gossip.clear();
    run.world.layout().sites().forEach(site -> station(site).ifPresent(Station::runRound));
    run.simulation.after(ROUND, this::runRound);
  }

  /** A site that is down loses its router and its queue. */
  private Optional<Station> station(Location site) {
    if (!run.isUp(site)) {
      stations.remove(site.number());
      return Optional.empty();
    }
    return Optional.of(stations.computeIfAbsent(site.number(), first -> new Station(site)));
  }

  private long nowNanos() {
    return run.simulation.nowNanos();
  }

  private Packet describe(Stop stop) {
    Message message = stop.message();
    int hops = stop.left().size();
    return new Packet(
        stop.id(),
        message.from().name(),
        message.to().name(),
        hops == 0 ? "" : stop.left().get(hops - 1),
        message.bytes(),
        hops,
        (nowNanos() - stop.sentNanos()) / 1e6);
  }

  /** The router and the queue of one site. */
  private final class Station {
    private final Location site;
    private final NextHopRouter router = routers.create(random.split());
    private final Deque<Stop> queue = new ArrayDeque<>();

    /** The messages that wait for the next round. */
    private final Deque<Stop> held = new ArrayDeque<>();

    private final SortedMap<String, Integer> queued = new TreeMap<>();
    private long wakeNanos;

    Station(Location site) {
      this.site = site;
    }

    void enqueue(Stop stop) {
      if (queue.size() + held.size() < MAX_QUEUED && stop.left().size() < MAX_HOPS) {
        queue.add(stop);
        queued.merge(stop.message().to().name(), 1, Integer::sum);
        sendQueued();
      }
    }

    void runRound() {
      List<Location> neighbours = neighbours();
      Map<String, Double> advert =
          Collections.unmodifiableMap(new TreeMap<>(router.advertise(view(neighbours))));
      if (!advert.isEmpty()) {
        neighbours.forEach(
            next -> tell(next, advert.size(), there -> there.onAdvert(site.name(), advert)));
      }
      while (!held.isEmpty()) {
        queue.addFirst(held.removeLast());
      }
      sendQueued();
    }

    private void sendQueued() {
      while (!queue.isEmpty() && run.links.freeNanos(site) <= nowNanos()) {
        Stop stop = queue.remove();
        if (nowNanos() - stop.sentNanos() > MAX_AGE_NANOS || forward(stop)) {
          queued.computeIfPresent(
              stop.message().to().name(), (to, count) -> count == 1 ? null : count - 1);
        } else {
          held.add(stop);
        }
      }
      if (!queue.isEmpty() && wakeNanos != run.links.freeNanos(site)) {
        wakeNanos = run.links.freeNanos(site);
        run.simulation.queue().at(wakeNanos, () -> station(site).ifPresent(Station::sendQueued));
      }
    }

    /** Returns false if the message must wait. */
    private boolean forward(Stop stop) {
      List<Location> neighbours = neighbours();
      Packet packet = describe(stop);
      String chosen = neighbours.isEmpty() ? null : router.route(packet, view(neighbours));
      if (chosen == null) {
        return false;
      }
      Location next =
          neighbours.stream()
              .filter(each -> each.name().equals(chosen))
              .findFirst()
              .orElseThrow(
                  () ->
                      new InputException(
                          "the next-hop router of %s chose %s, which is no neighbour; return one of %s"
                              .formatted(
                                  site.name(),
                                  Excerpt.of(chosen),
                                  neighbours.stream().map(Location::name).toList())));
      Message message = stop.message();
      Runnable arrive = () -> station(next).ifPresent(there -> there.receive(site, stop, packet));
      message.crossed().accept(run.links.send(site, next, message.kind(), message.bytes(), arrive));
      return true;
    }

    private void receive(Location previous, Stop before, Packet asSent) {
      List<String> left =
          Stream.concat(before.left().stream(), Stream.of(previous.name())).toList();
      Stop stop = new Stop(before.id(), before.message(), before.sentNanos(), nowNanos(), left);
      double value = router.acknowledge(describe(stop), view(neighbours()));
      double elapsedMs = (nowNanos() - before.arrivedNanos()) / 1e6;
      tell(previous, 1, there -> there.onAcknowledged(asSent, site.name(), elapsedMs, value));
      if (stop.message().to().number() == site.number()) {
        stop.message().arrive().accept(left.subList(1, left.size()));
      } else {
        enqueue(stop);
      }
    }

    private void tell(Location neighbour, long numbers, Consumer<NextHopRouter> arrival) {
      run.links.sendDatagram(
          site,
          neighbour,
          DATAGRAM_BYTES + numbers * NUMBER_BYTES,
          () -> station(neighbour).ifPresent(there -> arrival.accept(there.router)));
    }

    private List<Location> neighbours() {
      return run.links.neighbours(site).stream().filter(run::isUp).toList();
    }

    private Site view(List<Location> neighbours) {
      MeshLinks links = run.links;
      List<Neighbour> described = new ArrayList<>();
      for (Location next : neighbours) {
        long backlogNanos = Math.max(0, links.freeNanos(site, next) - nowNanos());
        described.add(
            new Neighbour(
                next.name(),
                links.rttNanos(site, next) / 1e6,
                links.loss(site, next),
                backlogNanos / 1e6));
      }
      return new Site(site.name(), nowNanos() / 1e6, described, new TreeMap<>(queued));
    }
  }
}
