// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.hop.NextHopRouter;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** Messages that wait at a site, in the order of their arrival there. */
final class HopQueue {
  private final NavigableMap<Long, Stop> stops = new TreeMap<>();
  private final SortedMap<String, Integer> byDestination = new TreeMap<>();
  private long payloadBytes;

  /** A message between two sites, on which routers of next hops decide. */
  record Journey(
      long id, Message message, Location from, Location to, long sentNanos, Runnable arrive) {}

  /**
   * A message at one site.
   *
   * @param turn counts the arrivals at the site
   * @param previous the site that passed it on; empty at its source
   */
  record Stop(Journey journey, long turn, long arrivedNanos, String previous, int hops) {
    String destination() {
      return journey.to().name();
    }

    NextHopRouter.Packet describe(long nowNanos) {
      return new NextHopRouter.Packet(
          journey.id(),
          journey.from().name(),
          destination(),
          previous,
          journey.message().payloadBytes(),
          hops,
          (nowNanos - journey.sentNanos()) / 1e6);
    }
  }

  void add(Stop stop) {
    stops.put(stop.turn(), stop);
    byDestination.merge(stop.destination(), 1, Integer::sum);
    payloadBytes += stop.journey().message().payloadBytes();
  }

  /** Removes a message if it is here. */
  void remove(Stop stop) {
    if (stops.remove(stop.turn()) != null) {
      byDestination.computeIfPresent(
          stop.destination(), (to, count) -> count == 1 ? null : count - 1);
      payloadBytes -= stop.journey().message().payloadBytes();
    }
  }

  /** Returns the oldest message, of which there must be one. */
  Stop first() {
    return Objects.requireNonNull(stops.firstEntry()).getValue();
  }

  /** Returns a copy of all messages. */
  List<Stop> stops() {
    return List.copyOf(stops.values());
  }

  /** Returns a copy of the number of messages for each destination. */
  SortedMap<String, Integer> counts() {
    return new TreeMap<>(byDestination);
  }

  int size() {
    return stops.size();
  }

  boolean isEmpty() {
    return stops.isEmpty();
  }

  long payloadBytes() {
    return payloadBytes;
  }
}
