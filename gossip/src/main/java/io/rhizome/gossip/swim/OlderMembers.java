// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RecordVerifier;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordAuthority;
import io.rhizome.gossip.swim.records.RecordFormat;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides who is an <em>older member</em>: one of release 0.4 or earlier, which seals its packets
 * with the mesh key. Every member and former member may know that key, so such a packet proves no
 * sender. It counts only if the newest alive record that the sender has signed says that it has no
 * pair keys. A node that never signed such a record can therefore not be impersonated.
 *
 * <p>A record from before an upgrade can be replayed to a node that lacks a later one. In a
 * protected mesh, datagrams therefore use the mesh key only after the member has used it on a
 * stream, where TLS names the sender. Unanswered probes and joins lead to such a stream.
 */
public final class OlderMembers {
  private final NodeId self;
  private final MemberTable table;
  private final RecordAuthority authority;
  private final RecordVerifier verifier;

  OlderMembers(NodeId self, MemberTable table, RecordAuthority authority, RecordVerifier verifier) {
    this.self = self;
    this.table = table;
    this.authority = authority;
    this.verifier = verifier;
  }

  /** True if the newest known record of a node says that it has no pair keys. */
  public boolean contains(NodeId node) {
    Peer peer = table.get(node);
    return peer != null && !peer.contact.release().hasPairKeys();
  }

  /** True if a node that this one does not follow may use the mesh key for datagrams. */
  public boolean mayContain(NodeId node) {
    return table.get(node) == null && !authority.isProtected();
  }

  /** True if packets to and from a node are sealed with the mesh key on this link. */
  public boolean usesMeshKey(NodeId node, PacketSource.Link link) {
    Peer peer = table.get(node);
    return peer != null
        && !peer.contact.release().hasPairKeys()
        && (peer.provedOlder || recordSuffices(link));
  }

  private boolean recordSuffices(PacketSource.Link link) {
    return link == PacketSource.Link.STREAM || !authority.isProtected();
  }

  /** True if a packet under the mesh key counts as its sender's. */
  public boolean accepts(PacketSource sender, List<Message> packet) {
    if (usesMeshKey(sender.id(), sender.link())) {
      return true;
    }
    SignedRecord alive = aliveRecord(sender.id(), packet);
    return alive != null
        && recordSuffices(sender.link())
        && !table.isStale(alive)
        && !table.ignores(sender.id())
        && provesOlder(alive);
  }

  /** Notes a packet under the mesh key that was accepted and handled. */
  public void onAccepted(PacketSource sender) {
    Peer peer = table.get(sender.id());
    if (peer != null && sender.link() == PacketSource.Link.STREAM) {
      peer.provedOlder = !peer.contact.release().hasPairKeys();
    }
  }

  /**
   * Returns the answer to a packet that was not {@linkplain #accepts accepted}, which lets an older
   * member prove that it is one. Any holder of the mesh key may have asked, so it names no other
   * node, and tells of the sender only if that has once been an older member.
   */
  public List<Message> answerUnproven(PacketSource from, List<Message> packet) {
    NodeId sender = from.id();
    List<Message> answer = new ArrayList<>();
    if (!recordSuffices(from.link())) {
      return answer;
    }
    SignedRecord alive = aliveRecord(sender, packet);
    if (alive == null) {
      answer.add(aliveRequest(sender));
    } else if (table.isStale(alive) && provesOlder(alive)) {
      // The sender was forgotten, or went back to its earlier release with an earlier disk.
      Message correction = table.correctionFor(alive);
      if (correction != null) {
        answer.add(correction);
      }
    }
    // An older member probes every node, also a leaf that does not follow it.
    packet.stream()
        .flatMap(message -> message instanceof Message.Ping ping ? Stream.of(ping) : Stream.empty())
        .filter(ping -> ping.target().equals(self) && table.get(sender) == null)
        .findFirst()
        .ifPresent(ping -> answer.add(new Message.Ack(ping.nonce())));
    return answer;
  }

  /** Returns the request for a node's alive record alone. It reveals nothing that is known. */
  public static Message aliveRequest(NodeId node) {
    return new Message.Pull(node.prefix(), 0, 0, 0, List.of());
  }

  private boolean provesOlder(SignedRecord alive) {
    try {
      return !RecordFormat.readAlive(alive.value()).release().hasPairKeys()
          && verifier.isGenuine(alive);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static @Nullable SignedRecord aliveRecord(NodeId owner, List<Message> packet) {
    for (Message message : packet) {
      SignedRecord record = null;
      if (message instanceof Message.Join join) {
        record = join.alive();
      } else if (message instanceof Message.Statement statement) {
        record = statement.record();
      }
      if (record != null && record.key().equals(RecordKey.ALIVE) && record.owner().equals(owner)) {
        return record;
      }
    }
    return null;
  }
}
