// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.swarm;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.swarm.SwarmMember;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.swarm.Audience;
import io.rhizome.store.swarm.Download;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Nodes that copy one file with {@link Download} and {@link Audience}, in virtual time. Each site's
 * uplink has a rate, a delay and an unlimited queue in each direction; a LAN has only a delay.
 */
final class SimulatedSwarm implements SwarmMember.Swarm {
  static final long SECOND = 1_000_000_000L;
  private static final long LAN_NANOS = 500_000;
  private static final long DETECTION_NANOS = 5 * SECOND;
  private static final int HEADER_BYTES = 200;

  final VirtualTime time = new VirtualTime();
  final EventQueue events = new EventQueue(time);
  final ChunkIndex index;
  final List<String> trace = new ArrayList<>();
  private final SortedMap<NodeId, SwarmMember> nodes = new TreeMap<>();
  private final SortedMap<NodeId, Site> sites = new TreeMap<>();
  private final Random random;

  /** One direction of an uplink. */
  static final class Lane {
    final List<Long> waitsNanos = new ArrayList<>();
    long payloadBytes;
    private long freeAt;

    /** The time in the queue that 95% of the messages did not exceed. */
    long p95WaitNanos() {
      return waitsNanos.stream().sorted().toList().get(waitsNanos.size() * 95 / 100);
    }
  }

  /** A site with its uplink. */
  static final class Site {
    final String name;
    final long bytesPerSecond;
    final long delayNanos;
    final Lane out = new Lane();
    final Lane in = new Lane();
    double price;
    boolean cut;

    Site(String name, long bitsPerSecond, long delayMillis) {
      this.name = name;
      this.bytesPerSecond = bitsPerSecond / 8;
      this.delayNanos = delayMillis * 1_000_000;
    }

    long nanosFor(long bytes) {
      return bytes * SECOND / bytesPerSecond;
    }
  }

  SimulatedSwarm(long seed, int chunks) {
    random = new Random(seed);
    List<Chunk> all = new ArrayList<>();
    for (long offset = 0; all.size() < chunks; ) {
      int length = (1 << 20) + random.nextInt(128 << 10);
      all.add(new Chunk(offset, length, Digest.sha256(new byte[] {(byte) all.size()})));
      offset += length;
    }
    index = new ChunkIndex(all);
  }

  /** Adds a node without the file. */
  SwarmMember node(Site site) {
    byte[] id = new byte[NodeId.BYTES];
    random.nextBytes(id);
    SwarmMember node = new SwarmMember(this, time, events, index, random, NodeId.of(id), site.name);
    sites.put(node.id, site);
    nodes.put(node.id, node);
    return node;
  }

  /** Adds a node that advertises the file. */
  SwarmMember holder(Site site) {
    return node(site).hold();
  }

  /** Runs until a condition holds, for at most an hour. */
  void runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      SwarmMember.require(time.nowNanos() < 3_600 * SECOND, "the condition holds within an hour");
      events.runUntil(time.nowNanos() + SECOND / 50);
    }
  }

  /** Runs until no living node fetches, and returns the time in seconds. */
  double finish() {
    runUntil(() -> nodes.values().stream().noneMatch(SwarmMember::isFetching));
    return (double) time.nowNanos() / SECOND;
  }

  double copies(Lane lane) {
    return (double) lane.payloadBytes / index.bytes();
  }

  Site siteOf(SwarmMember member) {
    return Objects.requireNonNull(sites.get(member.id));
  }

  @Override
  public SwarmMember member(NodeId id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  @Override
  public List<SwarmMember> peers(SwarmMember of) {
    return nodes.values().stream()
        .filter(other -> !other.equals(of) && (other.complete || other.site.equals(of.site)))
        .filter(other -> !other.isDeadFor(DETECTION_NANOS))
        .toList();
  }

  @Override
  public double price(SwarmMember one, SwarmMember other) {
    return Math.max(siteOf(one).price, siteOf(other).price);
  }

  @Override
  public void onVerified(SwarmMember member, int chunk) {
    trace.add(time.nowNanos() + " " + member.id.shortName() + " " + chunk);
  }

  @Override
  public void send(SwarmMember from, SwarmMember to, int payloadBytes, Runnable arrive) {
    send(siteOf(from), siteOf(to), payloadBytes, arrive);
  }

  /** Delivers a message, unless a link is down. Both uplinks send at once. */
  private void send(Site from, Site to, int payloadBytes, Runnable arrive) {
    long now = time.nowNanos();
    if (from.equals(to)) {
      events.at(now + LAN_NANOS + payloadBytes * 8L, arrive);
    } else if (!from.cut && !to.cut) {
      long delay = from.delayNanos + to.delayNanos;
      long begins = Math.max(now, from.out.freeAt);
      long ends = occupy(from, from.out, payloadBytes);
      events.at(
          begins + delay,
          () -> events.at(Math.max(ends + delay, occupy(to, to.in, payloadBytes)), arrive));
    }
  }

  private long occupy(Site site, Lane lane, int payloadBytes) {
    long begins = Math.max(time.nowNanos(), lane.freeAt);
    lane.waitsNanos.add(begins - time.nowNanos());
    lane.payloadBytes += payloadBytes;
    // A message without payload may carry two bitmaps.
    int bytes = payloadBytes == 0 ? index.chunks().size() / 4 : payloadBytes;
    lane.freeAt = begins + site.nanosFor(bytes + HEADER_BYTES);
    return lane.freeAt;
  }
}
