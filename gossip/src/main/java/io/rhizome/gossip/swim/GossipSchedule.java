// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.spread.Dissemination;
import java.util.List;
import java.util.Random;

/** Schedules the periodic gossip tasks: eager push, record announcements and anti-entropy. */
final class GossipSchedule {
  /** Anti-entropy speeds up if one in this many members joined or left between two exchanges. */
  private static final int CHURN_DIVISOR = 8;

  private static final long QUICK_NANOS = 20_000_000_000L;

  private final GossipConfig config;
  private final Random random;
  private final MemberTable table;
  private final PacketSender sender;
  private final Dissemination dissemination;
  private final AntiEntropy antiEntropy;
  private long nextGossipNanos;
  private long nextAnnounceNanos;
  private int announceTo = 1;
  private long nextSyncNanos;
  private long churnAtLastSync;
  private long churnAtLastCatchUp;
  private long quickUntilNanos;

  GossipSchedule(
      GossipConfig config,
      Random random,
      MemberTable table,
      PacketSender sender,
      Dissemination dissemination,
      AntiEntropy antiEntropy,
      long nowNanos) {
    this.config = config;
    this.random = random;
    this.table = table;
    this.sender = sender;
    this.dissemination = dissemination;
    this.antiEntropy = antiEntropy;
    this.nextGossipNanos = nowNanos + random.nextLong(config.gossipIntervalNanos());
    this.nextAnnounceNanos = nextGossipNanos;
    this.nextSyncNanos = nowNanos + random.nextLong(config.syncNanos(1));
    this.quickUntilNanos = nowNanos;
  }

  /** Makes the next eager push due immediately. */
  void pushNow(long now) {
    nextGossipNanos = Math.min(nextGossipNanos, now);
  }

  /** Makes a push and an announcement with full fan-out due, after a local record changed. */
  void announceNow(long now) {
    pushNow(now);
    nextAnnounceNanos = Math.min(nextAnnounceNanos, now);
    announceTo = config.gossipFanout();
  }

  /**
   * Brings the next exchange forward because members are still missing. Does so only while
   * exchanges add members, or a member that cannot be enrolled would be pulled endlessly.
   */
  void syncSoon(long now) {
    if (table.usable().churn() != churnAtLastCatchUp) {
      churnAtLastCatchUp = table.usable().churn();
      nextSyncNanos = Math.min(nextSyncNanos, now + config.gossipIntervalNanos());
    }
  }

  /**
   * Runs the tasks that are due.
   *
   * @param leaving true to send only eager updates
   */
  void onTick(long now, boolean leaving, SwimOutput out) {
    if (!leaving) {
      checkChurn(now);
      if (now - antiEntropy.dueNanos(nextSyncNanos) >= 0) {
        sync(now, out);
      }
    }
    if ((leaving || dissemination.isUrgent()) && now - nextGossipNanos >= 0) {
      nextGossipNanos = now + config.gossipIntervalNanos();
      if (dissemination.isUrgent()) {
        push(now, config.gossipFanout(), out);
      }
    }
    if (!leaving
        && dissemination.lazyPush().needsDedicatedPacket()
        && now - nextAnnounceNanos >= 0) {
      nextAnnounceNanos = now + config.announceIntervalNanos();
      for (Peer peer : sender.partners(now, random, announceTo, other -> true)) {
        sender.send(peer.id, sender.to(now, peer, out), List.of());
      }
      announceTo = 1;
    }
  }

  long nextDeadlineNanos(boolean leaving) {
    if (leaving) {
      return nextGossipNanos;
    }
    long next = antiEntropy.dueNanos(nextSyncNanos);
    if (dissemination.isUrgent()) {
      next = Math.min(next, nextGossipNanos);
    }
    return dissemination.lazyPush().needsDedicatedPacket()
        ? Math.min(next, nextAnnounceNanos)
        : next;
  }

  /** Pushes eager updates to the given number of random members. */
  void push(long now, int members, SwimOutput out) {
    for (Peer peer : sender.partners(now, random, members, other -> true)) {
      sender.push(sender.to(now, peer, out));
    }
  }

  private void checkChurn(long now) {
    if ((table.usable().churn() - churnAtLastSync) * CHURN_DIVISOR >= table.usableCount()) {
      churnAtLastSync = table.usable().churn();
      if (now - quickUntilNanos >= 0) {
        long soon = now + random.nextLong(config.probeIntervalNanos());
        nextSyncNanos = Math.min(nextSyncNanos, soon);
      }
      quickUntilNanos = now + QUICK_NANOS;
    }
  }

  private void sync(long now, SwimOutput out) {
    churnAtLastSync = table.usable().churn();
    antiEntropy.endFollowUp();
    boolean quick = now - quickUntilNanos < 0;
    nextSyncNanos =
        now + (quick ? config.probeIntervalNanos() : config.syncNanos(table.usableCount()));
    for (Peer partner : sender.partners(now, random, 1, peer -> true)) {
      sender.to(now, partner, out).send(List.of(antiEntropy.summary(partner)));
    }
  }
}
