// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Decides the delay or loss of each packet. Hosts are identified by name. The {@link Topology}
 * gives the latency of a link unless it is overridden. The seed determines jitter, loss and all
 * other random effects.
 *
 * <p>Times are in nanoseconds. A share outside 0 to 1 causes an {@link IllegalArgumentException}.
 * Faults apply to datagrams and stream segments, except that duplication, reordering and blocked
 * UDP do not affect streams.
 */
public final class SimNetwork {
  private static final double DEFAULT_JITTER = 0.2;

  /** The delay value that marks a lost packet. */
  static final long LOST = -1;

  private final VirtualTime time;
  private final SplittableRandom random;
  private final Map<String, SimHost> hosts = new LinkedHashMap<>();
  private final List<SimHost> numbered = new ArrayList<>();
  private Topology topology;
  private double jitter = DEFAULT_JITTER;
  private ByteCounter counter = (from, to, bytes) -> {};
  private LinkLoss linkLoss = (from, to) -> 0;
  private double loss;
  private double duplicated;
  private double reordered;
  private long reorderNanos;

  /** Counts the packets that hosts send, even if they are then lost. */
  @FunctionalInterface
  public interface ByteCounter {
    /** Called with the numbers of both hosts and the size of the IP packet. */
    void onPacket(int from, int to, int bytes);
  }

  /** The loss of links that change over time. */
  @FunctionalInterface
  public interface LinkLoss {
    /**
     * Returns the share of packets that are lost between two hosts, by their numbers; 1 if they
     * have no link.
     */
    double share(int from, int to);
  }

  /** Creates a network without faults, whose random effects derive from {@code seeds}. */
  public SimNetwork(VirtualTime time, Random seeds) {
    this.time = time;
    this.random = new SplittableRandom(seeds.nextLong());
    this.topology = Topology.wide(seeds.nextLong());
  }

  /** Sets the topology. The default is {@link Topology#wide}. */
  public void topology(Topology other) {
    topology = other;
  }

  /** Sets additional loss for each link. */
  public void loseWith(LinkLoss other) {
    linkLoss = other;
  }

  /** Sets the counter of packets. */
  public void countWith(ByteCounter other) {
    counter = other;
  }

  /** Returns the number of a host, which is assigned on first use. */
  public int number(String host) {
    return host(host).number;
  }

  /** Overrides the one-way latency between two hosts, in both directions. */
  public void latency(String one, String other, long nanos) {
    host(one).latencyTo.put(host(other).number, nanos);
    host(other).latencyTo.put(host(one).number, nanos);
  }

  /**
   * Sets the maximum extra delay of a packet, as a share of the link latency. The default is 0.2.
   */
  public void jitter(double share) {
    jitter = share(share);
  }

  /** Sets the packet loss on all links. */
  public void loss(double share) {
    loss = share(share);
  }

  /** Sets additional loss for a host's inbound packets. */
  public void lossIn(String host, double share) {
    host(host).lossIn = share(share);
  }

  /** Sets additional loss for a host's outbound packets. */
  public void lossOut(String host, double share) {
    host(host).lossOut = share(share);
  }

  /** Sets additional loss for one direction of a link. */
  public void loss(String from, String to, double share) {
    host(from).lossTo.put(host(to).number, share(share));
  }

  /** Sets the share of datagrams that arrive twice. */
  public void duplication(double share) {
    duplicated = share(share);
  }

  /** Reorders a share of the datagrams by delaying each for up to {@code nanos}. */
  public void reordering(double share, long nanos) {
    reordered = share(share);
    reorderNanos = nanos;
  }

  /**
   * Limits a host's bandwidth in each direction; 0 means unlimited. Packets that overflow the queue
   * are dropped.
   */
  public void bandwidth(String host, long bitsPerSecond, long queueBytes) {
    host(host).bytesPerSecond = bitsPerSecond / 8;
    host(host).queueBytes = queueBytes;
  }

  /** Puts a host behind an uplink, which carries its packets to all hosts that are not. */
  public void uplink(String host, SimUplink uplink) {
    host(host).uplink = uplink;
  }

  /** Delays all packets to and from a host, which models frequent pauses. */
  public void slow(String host, long nanos) {
    host(host).slowNanos = nanos;
  }

  /** Starts or stops dropping a host's inbound packets. */
  public void deaf(String host, boolean deaf) {
    deaf(host, deaf ? 1 : 0, 1);
  }

  /**
   * Drops a host's inbound packets for {@code nanos} at the start of each period. The first period
   * starts now.
   */
  public void deaf(String host, long nanos, long everyNanos) {
    SimHost here = host(host);
    here.deafNanos = nanos;
    here.deafEveryNanos = everyNanos;
    here.deafSinceNanos = time.nowNanos();
  }

  /** Starts or stops dropping a host's outbound packets. */
  public void mute(String host, boolean mute) {
    host(host).mute = mute;
  }

  /** Blocks or unblocks datagrams to and from a host. Streams are not affected. */
  public void blockUdp(String host, boolean blocked) {
    host(host).udpBlocked = blocked;
  }

  /**
   * Puts a host behind a NAT. Such a host accepts no connections, and receives datagrams only from
   * hosts to which it sent one in the last 30 s. Hosts behind the same uplink share the NAT.
   */
  public void dialOutOnly(String host, boolean behindNat) {
    host(host).dialOutOnly = behindNat;
  }

  /** Cuts one direction of a link until {@link #heal} is called. */
  public void cutOneWay(String from, String to) {
    host(from).cutTo.set(host(to).number);
  }

  /** Cuts all links between two groups of hosts until {@link #heal} is called. */
  public void partition(Collection<String> side, Collection<String> other) {
    for (String one : side) {
      for (String two : other) {
        cutOneWay(one, two);
        cutOneWay(two, one);
      }
    }
  }

  /** Restores all cut links. */
  public void heal() {
    for (SimHost host : numbered) {
      host.cutTo.clear();
    }
  }

  /**
   * Clears all faults. Bandwidth limits, NATs and blocked UDP are properties of hosts and remain.
   */
  public void recover() {
    heal();
    loss = 0;
    duplicated = 0;
    reordered = 0;
    for (SimHost host : numbered) {
      host.lossTo.clear();
      host.lossIn = 0;
      host.lossOut = 0;
      host.slowNanos = 0;
      host.deafNanos = 0;
      host.mute = false;
    }
  }

  /** Draws the delay of the next packet on a link. Returns empty if the packet is lost. */
  public OptionalLong delayNanos(String from, String to) {
    return segmentDelay(from, to, 0);
  }

  /** Draws the delay of a stream's segment of that size. Returns empty if it is lost. */
  public OptionalLong segmentDelay(String from, String to, int bytes) {
    return unlessLost(delayNanos(host(from), host(to), bytes));
  }

  /**
   * Draws the delay of a datagram of that size, which NATs may drop. Returns empty if it is lost.
   */
  public OptionalLong datagramDelay(String from, String to, int bytes) {
    return unlessLost(datagramNanos(host(from), host(to), bytes));
  }

  /** Returns whether a NAT keeps one host from opening a connection to the other. */
  public boolean hides(String from, String to) {
    return host(to).isHiddenFrom(host(from));
  }

  private static OptionalLong unlessLost(long delay) {
    return delay == LOST ? OptionalLong.empty() : OptionalLong.of(delay);
  }

  SimHost host(String name) {
    SimHost host = hosts.get(name);
    if (host == null) {
      host = new SimHost(name, numbered.size());
      hosts.put(name, host);
      numbered.add(host);
    }
    return host;
  }

  /** Returns the named host, or null if it is unknown. */
  @Nullable SimHost find(String name) {
    return hosts.get(name);
  }

  /** The hosts by number. */
  List<SimHost> hosts() {
    return numbered;
  }

  /** The delay of a datagram, or {@link #LOST}. */
  long datagramNanos(SimHost from, SimHost to, int bytes) {
    if (from.udpBlocked || to.udpBlocked) {
      return LOST;
    }
    long now = time.nowNanos();
    if (from.dialOutOnly) {
      from.refreshNatMapping(now, to);
    }
    if (to.isHiddenFrom(from) && !to.natAccepts(now, from)) {
      return LOST;
    }
    long delay = delayNanos(from, to, bytes);
    if (delay != LOST && reordered > 0 && random.nextDouble() < reordered) {
      delay += random.nextLong(reorderNanos + 1);
    }
    return delay;
  }

  /** Decides whether the datagram just sent is duplicated. */
  public boolean duplicates() {
    return duplicated > 0 && random.nextDouble() < duplicated;
  }

  /** The delay of a datagram or segment, or {@link #LOST}. */
  long delayNanos(SimHost from, SimHost to, int bytes) {
    counter.onPacket(from.number, to.number, bytes);
    long shared = uplinkNanos(from, to, bytes);
    if (shared == LOST || !carries(from, to) || isLost(from, to)) {
      return LOST;
    }
    long queued = queuedNanos(from, bytes);
    if (queued == LOST) {
      return LOST;
    }
    long base = latencyNanos(from, to);
    long spread = jitter == 0 ? 0 : (long) (base * jitter * random.nextDouble());
    return shared + queued + base + spread + from.slowNanos + to.slowNanos;
  }

  private long uplinkNanos(SimHost from, SimHost to, int bytes) {
    SimUplink out = from.uplink;
    SimUplink in = to.uplink;
    if (out == in) {
      return 0;
    }
    long up = out == null ? 0 : out.cross(time.nowNanos(), true, bytes, random);
    if (up == LOST) {
      return LOST;
    }
    long down = in == null ? 0 : in.cross(time.nowNanos(), false, bytes, random);
    return down == LOST ? LOST : up + down;
  }

  /** Returns the queueing delay on the receiver's link, or {@link #LOST}. */
  long arrivalNanos(SimHost to, int bytes) {
    if (to.bytesPerSecond == 0) {
      return 0;
    }
    long now = time.nowNanos();
    long waiting = Math.max(0, to.inFreeNanos - now);
    if (waiting > serialNanos(to, to.queueBytes)) {
      return LOST;
    }
    to.inFreeNanos = now + waiting + serialNanos(to, bytes);
    return to.inFreeNanos - now;
  }

  /** Returns the base latency, without random effects. */
  long latencyNanos(SimHost from, SimHost to) {
    if (!from.latencyTo.isEmpty()) {
      Long set = from.latencyTo.get(to.number);
      if (set != null) {
        return set;
      }
    }
    return topology.latencyNanos(from.number, to.number);
  }

  /** Returns true if the link is up in this direction. Random loss may still apply. */
  boolean carries(SimHost from, SimHost to) {
    return !from.mute && !from.cutTo.get(to.number) && !to.isDeaf(time.nowNanos());
  }

  private boolean isLost(SimHost from, SimHost to) {
    if (loss > 0 && random.nextDouble() < loss) {
      return true;
    }
    if (from.lossOut > 0 && random.nextDouble() < from.lossOut) {
      return true;
    }
    if (to.lossIn > 0 && random.nextDouble() < to.lossIn) {
      return true;
    }
    double onLink = linkLoss.share(from.number, to.number);
    if (onLink > 0 && random.nextDouble() < onLink) {
      return true;
    }
    if (!from.lossTo.isEmpty()) {
      Double share = from.lossTo.get(to.number);
      return share != null && random.nextDouble() < share;
    }
    return false;
  }

  private long queuedNanos(SimHost from, int bytes) {
    if (from.bytesPerSecond == 0) {
      return 0;
    }
    long now = time.nowNanos();
    long waiting = Math.max(0, from.outFreeNanos - now);
    if (waiting > serialNanos(from, from.queueBytes)) {
      return LOST;
    }
    from.outFreeNanos = now + waiting + serialNanos(from, bytes);
    return from.outFreeNanos - now;
  }

  private static long serialNanos(SimHost host, long bytes) {
    return bytes * 1_000_000_000L / host.bytesPerSecond;
  }

  private static double share(double share) {
    if (!(share >= 0 && share <= 1)) {
      throw new IllegalArgumentException("a share must be 0 to 1, not " + share);
    }
    return share;
  }
}
