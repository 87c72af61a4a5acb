// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.Presence;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.paths.MemberAddresses;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which members that are out of contact may be: those that they had last, and
 * those announced on the local network. Anybody may announce one, so announced addresses never
 * displace remembered ones, and those of unknown nodes never displace those of enrolled ones.
 * Thread-safe; does not block.
 */
public final class PeerAddresses {
  static final int MAX_ANNOUNCED = 64;
  static final int REMEMBERED_AT_ONCE = 8;
  static final int ANNOUNCED_AT_ONCE = 4;

  /** Bounds the searches that a flood of announcements can start. */
  private static final long SEARCH_REST_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final NodeId self;
  private final Supplier<SortedMap<NodeId, Sighting>> sightings;
  private final Predicate<NodeId> enrolled;

  /** The oldest announcement comes first. */
  private final Map<NodeId, Endpoint> announced = new LinkedHashMap<>();

  private volatile Supplier<List<Endpoint>> further = List::of;
  private OptionalLong searchedNanos = OptionalLong.empty();

  public PeerAddresses(
      NodeId self, Supplier<SortedMap<NodeId, Sighting>> sightings, Predicate<NodeId> enrolled) {
    this.self = self;
    this.sightings = sightings;
    this.enrolled = enrolled;
  }

  /** Notes an announced address. Returns whether it is a reason to search now. */
  public synchronized boolean onAnnounced(long nowNanos, NodeId node, Endpoint address) {
    announced.remove(node);
    announced.put(node, address);
    if (announced.size() > MAX_ANNOUNCED) {
      announced.remove(
          announced.keySet().stream().min(Comparator.comparing(enrolled::test)).orElseThrow());
    }
    boolean rested =
        searchedNanos.isEmpty() || nowNanos - searchedNanos.getAsLong() >= SEARCH_REST_NANOS;
    if (!rested || isInContact(sightings.get().get(node), address)) {
      return false;
    }
    searchedNanos = OptionalLong.of(nowNanos);
    return true;
  }

  /** A member that is still counted as present has moved if it announces another address. */
  private static boolean isInContact(@Nullable Sighting last, Endpoint announced) {
    return last != null
        && (last.presence() == Presence.ALIVE
            || (last.presence().isPresent()
                && MemberAddresses.mesh(last.state()).contains(announced)));
  }

  /** Sets a source of a few further addresses, which are given at each call. It must not block. */
  public void setFurther(Supplier<List<Endpoint>> source) {
    further = source;
  }

  /** Returns a source that gives a few addresses at each call, and all of them in turn. */
  public Supplier<List<Endpoint>> inTurn() {
    AtomicInteger calls = new AtomicInteger();
    return () ->
        Stream.concat(next(calls.getAndIncrement()).stream(), further.get().stream())
            .distinct()
            .toList();
  }

  private synchronized List<Endpoint> next(int turn) {
    SortedMap<NodeId, Sighting> seen = sightings.get();
    List<Endpoint> heard =
        announced.entrySet().stream()
            .filter(entry -> !isInContact(seen.get(entry.getKey()), entry.getValue()))
            .sorted(Comparator.comparing(entry -> !enrolled.test(entry.getKey())))
            .map(Map.Entry::getValue)
            .toList();
    List<Sighting> absent =
        seen.values().stream().filter(last -> !last.presence().isPresent()).toList();
    return Stream.concat(
            window(heard, turn, ANNOUNCED_AT_ONCE),
            window(likeliestFirst(self, seen.get(self), absent), turn, REMEMBERED_AT_ONCE))
        .distinct()
        .toList();
  }

  /**
   * Orders the last addresses of a node's peers. The private addresses of other sites come last,
   * because they may lie behind a NAT. Each node has another order among equals.
   *
   * @param own the sighting of the node itself, if there is one
   */
  public static List<Endpoint> likeliestFirst(
      NodeId self, @Nullable Sighting own, Collection<Sighting> peers) {
    String site = own == null ? "" : siteOf(own);
    return peers.stream()
        .filter(peer -> !peer.id().equals(self))
        .sorted(
            Comparator.comparing((Sighting peer) ->
                    !siteOf(peer).equals(site)
                        && MemberAddresses.isPrivate(peer.state().mesh().host()))
                .thenComparingLong(peer -> peer.id().prefix() ^ self.prefix()))
        .flatMap(peer -> MemberAddresses.mesh(peer.state()).stream())
        .distinct()
        .toList();
  }

  private static String siteOf(Sighting sighting) {
    return sighting.state().labels().getOrDefault("site", "");
  }

  private static Stream<Endpoint> window(List<Endpoint> all, int turn, int size) {
    return IntStream.range(0, Math.min(size, all.size()))
        .mapToObj(i -> all.get(Math.floorMod((long) turn * size + i, all.size())));
  }
}
