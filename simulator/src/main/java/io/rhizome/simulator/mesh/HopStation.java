// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.hop.LinkScheduler;
import io.rhizome.simulator.hop.NextHopRouter;
import io.rhizome.simulator.hop.NextHopRouter.Neighbour;
import io.rhizome.simulator.hop.NextHopRouter.Packet;
import io.rhizome.simulator.hop.NextHopRouter.Site;
import io.rhizome.simulator.link.Alarm;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Links;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.mesh.HopQueue.Journey;
import io.rhizome.simulator.mesh.HopQueue.Stop;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The router of next hops and the queues of one site, from its start to its crash.
 *
 * <p>The router moves each message to the queue of a link, or holds it back. A link is given one
 * message at a time, when it is free: the oldest of its queue, or the one that a {@link
 * LinkScheduler} chooses.
 */
final class HopStation {
  private static final int MAX_HOPS = 255;
  private static final long MAX_AGE_NANOS = Duration.ofMinutes(10).toNanos();

  /** The headers of an acknowledgement or an advert, and each number with its name. */
  private static final int DATAGRAM_BYTES = 48;

  private static final int NUMBER_BYTES = 16;

  private final MeshRun run;
  private final HopNetwork network;
  private final Location site;
  private final NextHopRouter router;
  private final Links links;
  private final Alarm alarm;

  /** All messages at the site. Each is also in one of the other queues. */
  private final HopQueue all = new HopQueue();

  /** The messages about which the router has not been asked in this round. */
  private final HopQueue unrouted = new HopQueue();

  /** The messages for which the router has chosen no link. */
  private final HopQueue held = new HopQueue();

  /** The queue of each link, by the number of the neighbour. None is empty. */
  private final SortedMap<Integer, HopQueue> lanes = new TreeMap<>();

  private long turns;

  /** The neighbour that a scheduler has served last, so that all links get their turn. */
  private int lastServed = -1;

  HopStation(MeshRun run, HopNetwork network, Location site, NextHopRouter router) {
    this.run = run;
    this.network = network;
    this.site = site;
    this.router = router;
    this.links = run.links;
    alarm = new Alarm(run.simulation.queue(), this::sendWaiting);
  }

  boolean isUp() {
    return run.isUp(site);
  }

  void enqueue(Journey journey, String previous, int hops) {
    if (hops >= MAX_HOPS) {
      links.drop(journey.message(), DropReason.HOP_LIMIT);
    } else if (all.size() >= Links.MAX_WAITING) {
      links.drop(journey.message(), DropReason.QUEUE_FULL);
    } else {
      Stop stop = new Stop(journey, turns++, nowNanos(), previous, hops);
      all.add(stop);
      unrouted.add(stop);
      sendWaiting();
    }
  }

  void runRound() {
    for (Stop stop : all.stops()) {
      if (nowNanos() - stop.journey().sentNanos() > MAX_AGE_NANOS) {
        drop(stop, site.number(), DropReason.AGE);
      }
    }
    List<Location> neighbours = neighbours();
    Map<String, Double> advert =
        Collections.unmodifiableMap(new TreeMap<>(router.advertise(view(neighbours))));
    if (!advert.isEmpty()) {
      neighbours.forEach(
          next -> tell(next, advert.size(), there -> there.onAdvert(site.name(), advert)));
    }
    for (Stop stop : held.stops()) {
      held.remove(stop);
      unrouted.add(stop);
    }
    sendWaiting();
  }

  /** Drops all messages if the site is down, and else those that wait for a link that is down. */
  void dropStranded() {
    if (!isUp()) {
      all.stops().forEach(stop -> drop(stop, site.number(), DropReason.CRASH));
    }
    new TreeMap<>(lanes)
        .forEach((next, lane) -> {
          boolean cut = run.wiring.loss(site.number(), next) >= 1;
          if (cut || !run.isUp(location(next))) {
            lane.stops().forEach(stop -> drop(stop, next, cut ? DropReason.CUT : DropReason.CRASH));
          }
        });
  }

  private void drop(Stop stop, int next, DropReason reason) {
    remove(stop);
    links.drop(stop.journey().message(), next, reason);
  }

  private void remove(Stop stop) {
    all.remove(stop);
    unrouted.remove(stop);
    held.remove(stop);
    lanes.values().forEach(lane -> lane.remove(stop));
    lanes.values().removeIf(HopQueue::isEmpty);
  }

  /** Routes and sends messages while the uplink is free. */
  void sendWaiting() {
    links.sendWaiting(site.number());
    boolean moved = true;
    while (moved && !all.isEmpty() && links.freeNanos(site.number()) <= nowNanos()) {
      moved =
          router instanceof LinkScheduler scheduler
              ? routeNext() || sendChosen(scheduler)
              : sendOldest() || routeNext();
    }
    if (!all.isEmpty()) {
      LongStream.concat(
              LongStream.of(links.freeNanos(site.number())),
              awaitedLinks().stream().mapToLong(next -> links.startNanos(site.number(), next)))
          .filter(nanos -> nanos > nowNanos())
          .min()
          .ifPresent(alarm::setFor);
    }
  }

  /** Returns the neighbours whose link may take one of the messages. */
  private List<Integer> awaitedLinks() {
    return router instanceof LinkScheduler && !held.isEmpty()
        ? neighbours().stream().map(Location::number).toList()
        : List.copyOf(lanes.keySet());
  }

  private boolean isFree(int next) {
    return links.startNanos(site.number(), next) <= nowNanos();
  }

  /** Asks the router about the oldest new message. Returns false if there is none. */
  private boolean routeNext() {
    if (unrouted.isEmpty()) {
      return false;
    }
    Stop stop = unrouted.first();
    List<Location> neighbours = neighbours();
    String chosen =
        neighbours.isEmpty() ? null : router.route(stop.describe(nowNanos()), view(neighbours));
    unrouted.remove(stop);
    if (chosen == null) {
      held.add(stop);
      return true;
    }
    List<String> names = neighbours.stream().map(Location::name).toList();
    if (!names.contains(chosen)) {
      throw new InputException(
          "the next-hop router of %s chose %s, which is no neighbour; return one of %s"
              .formatted(site.name(), Excerpt.of(chosen), names));
    }
    int next = neighbours.get(names.indexOf(chosen)).number();
    lanes.computeIfAbsent(next, first -> new HopQueue()).add(stop);
    return true;
  }

  /** Sends the oldest message whose link is free. Returns false if there is none. */
  private boolean sendOldest() {
    Optional<Map.Entry<Integer, HopQueue>> oldest =
        lanes.entrySet().stream()
            .filter(lane -> isFree(lane.getKey()))
            .min(Comparator.comparingLong(lane -> lane.getValue().first().turn()));
    oldest.ifPresent(lane -> send(lane.getValue().first(), location(lane.getKey())));
    return oldest.isPresent();
  }

  /** Offers each free link to the scheduler, until it chooses a message. */
  private boolean sendChosen(LinkScheduler scheduler) {
    List<Integer> free =
        awaitedLinks().stream()
            .filter(this::isFree)
            .sorted(Comparator.comparing(next -> next <= lastServed))
            .toList();
    for (int next : free) {
      Stop chosen = ask(scheduler, location(next));
      if (chosen != null) {
        lastServed = next;
        send(chosen, location(next));
        return true;
      }
    }
    return false;
  }

  private @Nullable Stop ask(LinkScheduler scheduler, Location next) {
    List<Stop> offered = offerTo(next);
    List<Packet> packets = offered.stream().map(stop -> stop.describe(nowNanos())).toList();
    Packet chosen = scheduler.nextPacket(describe(next), packets, view(neighbours()));
    return chosen == null
        ? null
        : offered.stream()
            .filter(stop -> stop.journey().id() == chosen.id())
            .findFirst()
            .orElseThrow(() ->
                new InputException(
                    "the next-hop router of %s chose the packet %d for %s, which may not take it; return one of the packets that it was given"
                        .formatted(site.name(), chosen.id(), next.name())));
  }

  /** Returns the messages that a link may take, as far as a scheduler gets to see them. */
  private List<Stop> offerTo(Location next) {
    List<Stop> stops = new ArrayList<>(held.stops());
    stops.addAll(lanes.getOrDefault(next.number(), new HopQueue()).stops());
    stops.sort(Comparator.comparingLong(Stop::turn));
    Map<String, Integer> counts = new LinkedHashMap<>();
    stops.forEach(stop -> counts.merge(stop.destination(), 1, Integer::sum));
    Map<String, Integer> seen = new LinkedHashMap<>();
    List<Stop> offered = new ArrayList<>();
    for (Stop stop : stops) {
      int rank = seen.merge(stop.destination(), 1, Integer::sum);
      if (rank <= LinkScheduler.OFFERED_AT_EACH_END
          || rank
              > counts.getOrDefault(stop.destination(), 0) - LinkScheduler.OFFERED_AT_EACH_END) {
        offered.add(stop);
      }
    }
    return offered;
  }

  private void send(Stop stop, Location next) {
    remove(stop);
    Packet asSent = stop.describe(nowNanos());
    Message message = stop.journey().message();
    links.sendPacket(
        message,
        next.number(),
        () -> isUp() && run.isUp(next),
        () ->
            network
                .station(next)
                .ifPresentOrElse(
                    there -> there.receive(site, stop, asSent),
                    () -> links.drop(message, DropReason.CRASH)));
  }

  private void receive(Location previous, Stop before, Packet asSent) {
    Journey journey = before.journey();
    Stop stop = new Stop(journey, turns, nowNanos(), previous.name(), before.hops() + 1);
    double value = router.acknowledge(stop.describe(nowNanos()), view(neighbours()));
    double elapsedMs = (nowNanos() - before.arrivedNanos()) / 1e6;
    tell(previous, 1, there -> there.onAcknowledged(asSent, site.name(), elapsedMs, value));
    if (journey.to().number() == site.number()) {
      journey.arrive().run();
    } else {
      enqueue(journey, stop.previous(), stop.hops());
    }
  }

  /** Sends numbers to a neighbour's router, whose scheduler may then choose anew. */
  private void tell(Location neighbour, long numbers, Consumer<NextHopRouter> arrival) {
    Consumer<HopStation> deliver =
        there -> {
          arrival.accept(there.router);
          if (there.router instanceof LinkScheduler) {
            there.sendWaiting();
          }
        };
    links.sendDatagram(
        site.number(),
        neighbour.number(),
        DATAGRAM_BYTES + numbers * NUMBER_BYTES,
        () -> network.station(neighbour).ifPresent(deliver));
  }

  void visitQueues(Links.QueueVisitor visitor) {
    lanes.forEach(
        (next, lane) -> visitor.visit(site.number(), next, lane.size(), lane.payloadBytes()));
    for (HopQueue queue : List.of(unrouted, held)) {
      if (!queue.isEmpty()) {
        visitor.visit(site.number(), Links.ANY_SITE, queue.size(), queue.payloadBytes());
      }
    }
  }

  private List<Location> neighbours() {
    return run.wiring.neighbours(site).stream().filter(run::isUp).toList();
  }

  private Site view(List<Location> neighbours) {
    double timeMs = (nowNanos() - run.world.warmUp().toNanos()) / 1e6;
    return new Site(
        site.name(), timeMs, neighbours.stream().map(this::describe).toList(), all.counts());
  }

  private Neighbour describe(Location next) {
    int from = site.number();
    int to = next.number();
    HopQueue lane = lanes.get(to);
    long backlogNanos =
        Math.max(0, links.startNanos(from, to) - nowNanos())
            + (lane == null ? 0 : links.sendingNanos(from, to, lane.size(), lane.payloadBytes()));
    return new Neighbour(
        next.name(),
        links.rttNanos(from, to) / 1e6,
        run.wiring.loss(from, to),
        backlogNanos / 1e6,
        lane == null ? Collections.emptySortedMap() : lane.counts());
  }

  private Location location(int number) {
    return run.world.layout().sites().get(number);
  }

  private long nowNanos() {
    return run.simulation.nowNanos();
  }
}
