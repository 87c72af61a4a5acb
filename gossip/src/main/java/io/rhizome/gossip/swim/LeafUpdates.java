// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Selects the updates that cross a bridge between the core and a leaf, so that nothing that happens
 * at one leaf costs another a packet.
 *
 * <ul>
 *   <li>A leaf gets the suspicions of its own members, and nothing about other leaves.
 *   <li>The core gets no leaf's suspicion of a core member. The leaf's own link is the likely
 *       cause.
 *   <li>A leaf gets a core member's refutation only if it got the suspicion.
 * </ul>
 */
final class LeafUpdates {
  private final NodeId self;
  private final MemberTable table;

  /**
   * What the leaves were last told of each core member's alive record, unless a suspicion followed.
   */
  private final Map<NodeId, Long> told = new TreeMap<>();

  LeafUpdates(NodeId self, MemberTable table) {
    this.self = self;
    this.table = table;
  }

  /**
   * Returns the messages that an update becomes for each bridge's member. Call it once for each
   * update.
   */
  Function<Peer, List<Message>> select(Message update) {
    List<Message> messages;
    if (update instanceof Message.Suspect suspect) {
      Peer target = table.get(suspect.suspectMessage().target());
      if (target != null && target.leaf) {
        return peer -> peer.site == target.site ? List.of(update) : List.of();
      }
      messages = target == null ? List.of() : ofSuspicion(suspect, target);
    } else {
      messages =
          update instanceof Message.Statement statement && !isNews(statement.record())
              ? List.of()
              : List.of(update);
    }
    return peer -> messages;
  }

  private List<Message> ofSuspicion(Message.Suspect suspect, Peer target) {
    if (table.sites().isLeaf()) {
      return target.metered ? List.of() : List.of(suspect);
    }
    if (table.sites().isAtOtherLeaf(suspect.suspectMessage().source())) {
      return List.of();
    }
    told.remove(target.id);
    // The leaves may lack the incarnation that is suspected.
    return List.of(new Message.Statement(target.alive()), suspect);
  }

  private boolean isNews(SignedRecord record) {
    if (table.sites().isAtOtherLeaf(record.owner())) {
      return false;
    }
    if (table.sites().isLeaf() || !record.key().equals(RecordKey.ALIVE)) {
      return true;
    }
    if (told.size() > table.all().size() + 1) {
      told.keySet().removeIf(id -> !id.equals(self) && table.get(id) == null);
    }
    Long before = told.put(record.owner(), record.runAndContent());
    return before == null || before != record.runAndContent();
  }
}
