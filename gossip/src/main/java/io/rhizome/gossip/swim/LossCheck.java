// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells missing links from a bad link of this node's own. Both make most probes fail, but only with
 * missing links does some member answer several pings in a row.
 */
final class LossCheck {
  private static final int PINGS = 6;
  private static final long TIMEOUT_NANOS = 2_000_000_000L;

  /** The least time between two checks across metered links, which bounds their cost. */
  private static final long METERED_PAUSE_NANOS = 120_000_000_000L;

  /** The state of a check. */
  enum Verdict {
    PENDING,
    SOUND,
    LOSSY
  }

  private final Random random;
  private final MemberTable table;
  private final PacketSender sender;
  private @Nullable NodeId heard;
  private @Nullable NodeId answered;
  private @Nullable Peer partner;
  private int answers;
  private long nonce;
  private long sentNanos;
  private @Nullable Long meteredCheckNanos;
  private boolean metered;

  LossCheck(Random random, MemberTable table, PacketSender sender) {
    this.random = random;
    this.table = table;
    this.sender = sender;
  }

  void onPacket(NodeId from) {
    heard = from;
  }

  /** Notes a direct ack. A firewall may let this node hear members that it cannot reach. */
  void onAnswer(Peer peer) {
    if (!peer.metered) {
      answered = peer.id;
    }
  }

  /** Starts a check if none runs, and returns its state. A verdict ends the check. */
  Verdict review(long now, SwimOutput out) {
    if (partner == null) {
      boolean mayPay = meteredCheckNanos == null || now - meteredCheckNanos >= METERED_PAUSE_NANOS;
      Stream.of(answered, heard)
          .filter(Objects::nonNull)
          .map(table::get)
          .filter(peer -> peer != null && (mayPay || !peer.metered) && sender.isOpen(now, peer))
          .findFirst()
          .ifPresent(peer -> begin(now, peer, out));
      return Verdict.PENDING;
    }
    if (answers < PINGS && now - sentNanos < TIMEOUT_NANOS) {
      return Verdict.PENDING;
    }
    cancel();
    return answers == PINGS ? Verdict.SOUND : Verdict.LOSSY;
  }

  private void begin(long now, Peer peer, SwimOutput out) {
    partner = peer;
    answered = null; // If it has crashed, the next check takes another member.
    answers = 0;
    metered = peer.metered;
    if (metered) {
      meteredCheckNanos = now;
    }
    ping(now, peer, out);
  }

  /** True if the latest check had to use a metered link. */
  boolean wasMetered() {
    return metered;
  }

  void cancel() {
    partner = null;
  }

  void onAck(long now, long acked, SwimOutput out) {
    Peer peer = partner;
    if (peer != null && acked == nonce && answers < PINGS) {
      onAnswer(peer);
      if (++answers < PINGS) {
        ping(now, peer, out);
      }
    }
  }

  private void ping(long now, Peer peer, SwimOutput out) {
    nonce = random.nextLong();
    sentNanos = now;
    sender.to(now, peer, out).send(List.of(new Message.Ping(nonce, peer.id)));
  }
}
