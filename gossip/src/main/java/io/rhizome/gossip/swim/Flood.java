// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.spread.PacketPacker;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells each neighbour of each update once. Gossip with random partners would often miss the one
 * link that joins two parts of a sparse mesh. Anti-entropy repairs what is lost or overflows.
 */
final class Flood {
  private static final int MAX_URGENT = 32;

  /** A round is followed by this pause for each neighbour, which allows 20 batches a second. */
  private static final long PAUSE_NANOS = 50_000_000;

  private final List<Message> urgent = new ArrayList<>();
  private final List<Integer> ids = new ArrayList<>();
  private long nextNanos;

  Flood(long nowNanos) {
    nextNanos = nowNanos;
  }

  void add(Message update) {
    if (!(update instanceof Message.Have have)) {
      if (urgent.size() < MAX_URGENT) {
        urgent.add(update);
      }
    } else if (ids.size() + have.records().size() <= Message.Have.MAX_RECORDS) {
      ids.addAll(have.records());
    }
  }

  void onTick(long now, List<Peer> neighbours, PacketSender sender, SwimOutput out) {
    if ((urgent.isEmpty() && ids.isEmpty()) || now - nextNanos < 0) {
      return;
    }
    nextNanos = now + neighbours.size() * PAUSE_NANOS;
    if (!ids.isEmpty()) {
      urgent.add(new Message.Have(ids));
    }
    for (Peer peer : neighbours) {
      PacketPacker packer = new PacketPacker(sender.to(now, peer, out));
      urgent.forEach(packer::add);
      packer.flush();
    }
    urgent.clear();
    ids.clear();
  }
}
