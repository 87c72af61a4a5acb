// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one probe:
 *
 * <pre>
 * from      on                             to        action
 * DIRECT    ack                            (ended)   mark as directly reachable
 * DIRECT    time-out                       INDIRECT  ask helpers; ping again, also by stream
 * INDIRECT  ack                            (ended)   mark as directly reachable
 * INDIRECT  time-out after a relayed ack   (ended)   mark as reachable through the helper
 * INDIRECT  time-out                       INDIRECT  ping again, ask other helpers
 * INDIRECT  three time-outs                SILENT    mark as unreachable
 * SILENT    ack                            (ended)   as above
 * SILENT    time-out                       SILENT    ping again, ask other helpers
 * any       end of the probe               (ended)   suspect the member
 * </pre>
 *
 * <p>A member that advertises relays is probed indirectly from the start.
 */
public final class Probe {
  /** The number of distinguishable pings per probe, a power of two. Probes rarely send more. */
  private static final int PINGS = 16;

  /** Lost packets and late nacks explain so many silent helpers for each one that is heard. */
  private static final int MAX_SILENT_PER_HEARD = 3;

  public final Peer peer;

  /** The probe's nonce. The low bits are zero and reserved for the ping number. */
  public final long nonce;

  public final long startedNanos;

  /** True if the member was known to be out of direct reach, so that its silence means nothing. */
  public final boolean ofDistant;

  /** The member's incarnation when the probe began. */
  public final long incarnation;

  private final int bootEpoch;
  private final long timeoutNanos;
  private final long endNanos;
  private final Set<NodeId> awaitedHelpers = new TreeSet<>();
  private final Set<NodeId> heardHelpers = new TreeSet<>();
  private boolean helped;
  private @Nullable NodeId relayedBy;
  private long relayedAfterNanos;
  private Phase phase;
  private long nextNanos;
  private long silentNanos;
  private final long[] sentNanos = new long[PINGS];
  private int pings;

  private enum Phase {
    BEGUN,
    DIRECT,
    INDIRECT,
    SILENT
  }

  /** The next action of a probe. */
  public enum Step {
    /** Send the first ping. */
    ASK,
    /** Send indirect probes and ping again, the first time also over a stream. */
    ASK_OTHERS,
    /** A helper relayed an ack, and no direct ack arrived within the time-out. */
    RELAYED,
    /** Neither a direct nor a relayed ack has arrived. */
    SILENT,
    /** The probe ended without an ack. */
    FAILED
  }

  /**
   * Creates a probe.
   *
   * @param nonce a random value
   * @param timeoutNanos the time-out for a direct ack
   * @param lengthNanos the duration of the probe, extended to at least six time-outs
   */
  public Probe(Peer peer, long nonce, long now, long timeoutNanos, long lengthNanos) {
    this.peer = peer;
    this.nonce = of(nonce);
    this.startedNanos = now;
    this.ofDistant = peer.isDistant();
    this.incarnation = peer.incarnation();
    this.bootEpoch = peer.epoch();
    this.timeoutNanos = timeoutNanos;
    this.endNanos = now + Math.max(lengthNanos, 6 * timeoutNanos);
    this.phase = Phase.BEGUN;
    this.nextNanos = now;
  }

  /** Returns the next due step, or null. Call until it returns null. */
  public @Nullable Step next(long now) {
    if (now - nextNanos < 0) {
      return null;
    }
    if (relayedBy != null) {
      return Step.RELAYED;
    }
    if (now - endNanos >= 0) {
      return Step.FAILED;
    }
    if (phase == Phase.BEGUN) {
      phase = Phase.DIRECT;
      nextNanos = now + timeoutNanos;
      ping(now);
      return Step.ASK;
    }
    if (phase == Phase.DIRECT) {
      phase = Phase.INDIRECT;
      silentNanos = now + 3 * timeoutNanos;
    } else if (phase == Phase.INDIRECT && now - silentNanos >= 0) {
      phase = Phase.SILENT;
      return Step.SILENT;
    }
    nextNanos = Math.min(endNanos, now + timeoutNanos);
    ping(now);
    return Step.ASK_OTHERS;
  }

  /** Records the helpers of an indirect probe. Each must send an ack or a nack. */
  public void onAsked(List<NodeId> helpers) {
    awaitedHelpers.addAll(helpers);
    helped = true;
  }

  /** True if indirect probes were sent. */
  public boolean isHelped() {
    return helped;
  }

  /**
   * Records a relayed ack. A direct ack may still follow. The first helper has the shortest path,
   * but the previous one is kept if it takes at most a tenth longer.
   */
  public void onRelayed(long now, NodeId helper) {
    long elapsed = now - startedNanos;
    if (relayedBy == null) {
      relayedBy = helper;
      relayedAfterNanos = elapsed;
    } else if (Objects.equals(helper, peer.link.relay())
        && elapsed <= relayedAfterNanos + relayedAfterNanos / 10) {
      relayedBy = helper;
    }
  }

  /** The helper with the shortest path among those that relayed an ack, or null. */
  public @Nullable NodeId relayedBy() {
    return relayedBy;
  }

  /** Records a nack; false if no reply was expected from its sender. */
  public boolean onNack(NodeId from) {
    boolean awaited = awaitedHelpers.remove(from);
    if (awaited) {
      heardHelpers.add(from);
    }
    return awaited;
  }

  /** Returns the helpers that never sent a nack, or none if lost packets may explain that. */
  public List<NodeId> silentHelpers() {
    List<NodeId> silent = awaitedHelpers.stream().filter(id -> !heardHelpers.contains(id)).toList();
    return silent.size() > heardHelpers.size() * MAX_SILENT_PER_HEARD ? silent : List.of();
  }

  /** The local health penalty: the number of helpers that sent no nack, or 1 if none was asked. */
  public int missing() {
    return helped ? awaitedHelpers.size() : 1;
  }

  private void ping(long now) {
    sentNanos[pings++ % PINGS] = now;
  }

  /** The nonce of the latest ping, which matches an ack to that ping. */
  public long pingNonce() {
    return nonce | ((pings - 1) & (PINGS - 1));
  }

  /** Returns the {@link #nonce} of the probe that a ping belongs to. */
  public static long of(long pingNonce) {
    return pingNonce & -PINGS;
  }

  /** Returns the send time of a ping. */
  public long sentNanos(long pingNonce) {
    return sentNanos[(int) (pingNonce & (PINGS - 1))];
  }

  /** The number of pings sent. */
  public int pings() {
    return pings;
  }

  /** True if exactly one ping was sent. */
  public boolean pingedOnce() {
    return pings == 1;
  }

  public long nextNanos() {
    return nextNanos;
  }

  /** True if the member has restarted since the probe began. */
  public boolean isOfEarlierRun() {
    return peer.epoch() != bootEpoch;
  }
}
