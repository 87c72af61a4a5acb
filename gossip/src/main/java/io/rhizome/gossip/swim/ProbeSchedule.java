// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.Probe;
import io.rhizome.gossip.swim.members.RemoteTimeouts;
import io.rhizome.gossip.swim.port.GossipConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Schedules probes. Each round visits every near member once in a new random order, which bounds
 * the detection time (SWIM, 4.3). Each interval also probes one unreachable member, to notice
 * recovery quickly. Members that others suspect, and silent helpers, are probed on demand. Every
 * {@link Probe} runs independently, with a random nonce.
 *
 * <p>The time-out is three round-trip times, within bounds. A probe lasts one interval or six
 * time-outs, whichever is longer. {@link LocalHealth} scales these times and is updated by each
 * result. Probes of metered members start only on demand, and are independent of local health, so
 * that an outage does not slow the detection of failures within the site.
 */
final class ProbeSchedule {
  /** Maximum number of concurrent probes of near members. */
  private static final int MAX_ACTIVE = 64;

  /** Silent helpers are probed only below this number, because the link may have turned thin. */
  private static final int MAX_ACTIVE_FOR_HELPERS = 8;

  /** Probes of metered members last longer, and many sites may fall silent together. */
  private static final int MAX_ACTIVE_METERED = 512;

  /** The number of finished probes kept so that late acks still update reachability. */
  private static final int MAX_ENDED = 128;

  private static final int ROUND_TRIPS = 3;

  private final GossipConfig config;
  private final Random random;
  private final MemberTable table;
  private final LocalHealth health;
  private final List<NodeId> order = new ArrayList<>();
  private final Map<Long, Probe> active = new LinkedHashMap<>();
  private final Map<Long, Probe> ended = new LinkedHashMap<>();
  private long nextRoundNanos;
  private long lastReplyNanos;
  private long typicalNanos = -1;
  private int probesWithoutReply;

  /** Executes the steps of a probe. */
  interface Steps {
    void ask(Probe probe);

    /** Sends indirect probes and records the helpers in the probe. */
    void askOthers(Probe probe);

    void silent(Probe probe);

    void relayed(Probe probe);

    /**
     * Handles a probe that ended without an ack.
     *
     * @param heard true if any ack or nack reached this node during the probe
     */
    void failed(Probe probe, boolean heard);
  }

  ProbeSchedule(
      GossipConfig config, Random random, MemberTable table, LocalHealth health, long nowNanos) {
    this.config = config;
    this.random = random;
    this.table = table;
    this.health = health;
    this.lastReplyNanos = nowNanos;
    this.nextRoundNanos = nowNanos + random.nextLong(config.probeIntervalNanos());
  }

  /** Starts and advances the probes that are due. */
  void onTick(long now, Steps steps) {
    if (now - nextRoundNanos >= 0) {
      nextRoundNanos = now + health.scale(config.probeIntervalNanos());
      Peer next = choose();
      if (next != null) {
        start(now, next);
      }
      Peer unreached = table.usable().nextUnreached();
      if (unreached != null) {
        start(now, unreached);
      }
    }
    for (Probe probe : new ArrayList<>(active.values())) {
      advance(now, probe, steps);
    }
  }

  private void advance(long now, Probe probe, Steps steps) {
    if (!probe.peer.status.usable()) {
      active.remove(probe.nonce);
      return;
    }
    // A metered probe can outlast a restart, and its lost pings say nothing about the new process.
    if (probe.peer.metered && probe.isOfEarlierRun()) {
      end(probe);
      start(now, probe.peer);
      return;
    }
    for (Probe.Step step = probe.next(now); step != null; step = probe.next(now)) {
      switch (step) {
        case ASK -> steps.ask(probe);
        case ASK_OTHERS -> steps.askOthers(probe);
        case SILENT -> steps.silent(probe);
        case RELAYED -> {
          end(probe);
          steps.relayed(probe);
          return;
        }
        case FAILED -> {
          boolean heard = lastReplyNanos - probe.startedNanos >= 0;
          if (!probe.peer.metered) {
            health.degrade(probe.missing());
            probesWithoutReply = heard ? 0 : probesWithoutReply + 1;
          }
          end(probe);
          steps.failed(probe, heard);
          probeSilentHelpers(now, probe);
          return;
        }
      }
    }
  }

  /**
   * Probes the helpers of a failed probe if nearly all were silent too. A node that is cut off has
   * the worst health, so its rounds alone would need nine intervals for each member. A probe that
   * ended late starts none, because this node was suspended and has yet to read the answers.
   */
  private void probeSilentHelpers(long now, Probe failed) {
    if (failed.peer.metered || now - failed.nextNanos() >= config.probeIntervalNanos()) {
      return;
    }
    for (NodeId id : failed.silentHelpers()) {
      Peer helper = table.get(id);
      if (helper != null
          && helper.status.usable()
          && !helper.metered
          && helper.suspicion == null
          && !helper.link.answeredSince(failed.startedNanos)) {
        start(now, helper, MAX_ACTIVE_FOR_HELPERS);
      }
    }
  }

  /**
   * Probes that member now, unless it is being probed, or gets hellos instead. Returns false if too
   * many are.
   */
  boolean start(long now, Peer peer) {
    return start(now, peer, peer.metered ? MAX_ACTIVE_METERED : MAX_ACTIVE);
  }

  private boolean start(long now, Peer peer, int maxActive) {
    if (peer.isDistant() && !peer.metered) {
      return true;
    }
    int alike = 0;
    for (Probe running : active.values()) {
      if (running.peer == peer) {
        return true;
      }
      alike += running.peer.metered == peer.metered ? 1 : 0;
    }
    if (alike >= maxActive) {
      return false;
    }
    peer.probedNanos = now;
    long timeout =
        peer.metered
            ? RemoteTimeouts.meteredProbeNanos(peer)
            : Math.max(health.scale(timeoutNanos(peer.rttNanos)), RemoteTimeouts.probeNanos(peer));
    long length = peer.metered ? 0 : health.scale(config.probeIntervalNanos());
    Probe probe = new Probe(peer, random.nextLong(), now, timeout, length);
    active.put(probe.nonce, probe);
    return true;
  }

  private long timeoutNanos(long rttNanos) {
    long usual = config.probeTimeoutNanos();
    long rtt = rttNanos < 0 ? typicalNanos : rttNanos;
    return rtt < 0 ? usual : Math.max(usual / 4, Math.min(usual * 4, ROUND_TRIPS * rtt));
  }

  /** Updates the typical round-trip time, which is assumed for unmeasured members. */
  void onRoundTrip(long nanos) {
    typicalNanos = typicalNanos < 0 ? nanos : typicalNanos + (nanos - typicalNanos) / 8;
  }

  /** Returns the active or recently finished probe for a nonce, or null. */
  @Nullable Probe find(long pingNonce) {
    Probe probe = active.get(Probe.of(pingNonce));
    return probe != null ? probe : ended.get(Probe.of(pingNonce));
  }

  /** Records a helper's nack. */
  void onNack(long now, NodeId from, long nonce) {
    Probe probe = active.get(Probe.of(nonce));
    if (probe != null && probe.onNack(from)) {
      health.improve();
      lastReplyNanos = now;
    }
  }

  /** Records an ack relayed by a helper. */
  void onRelayed(long now, Probe probe, NodeId helper) {
    recordReply(now);
    probe.onRelayed(now, helper);
  }

  /** The probed member answered. */
  void onAnswered(long now, Probe probe) {
    recordReply(now);
    if (active.containsKey(probe.nonce)) {
      health.improve();
      end(probe);
    }
  }

  private void recordReply(long now) {
    lastReplyNanos = now;
    probesWithoutReply = 0;
  }

  /** True if no member has replied recently, which suggests that this node is isolated. */
  boolean isIsolated(long now) {
    return probesWithoutReply >= 2 && now - lastReplyNanos >= 3 * config.probeIntervalNanos();
  }

  long nextDeadlineNanos() {
    long next = nextRoundNanos;
    for (Probe probe : active.values()) {
      next = Math.min(next, probe.nextNanos());
    }
    return next;
  }

  private void end(Probe probe) {
    active.remove(probe.nonce);
    ended.put(probe.nonce, probe);
    if (ended.size() > MAX_ENDED) {
      ended.remove(ended.keySet().iterator().next());
    }
  }

  private @Nullable Peer choose() {
    if (order.isEmpty()) {
      table.usable().forEach(peer -> order.add(peer.id));
      Collections.shuffle(order, random);
    }
    while (!order.isEmpty()) {
      Peer peer = table.get(order.remove(order.size() - 1));
      if (peer != null && peer.status.usable() && !peer.metered && !peer.isDistant()) {
        return peer;
      }
    }
    return null;
  }
}
