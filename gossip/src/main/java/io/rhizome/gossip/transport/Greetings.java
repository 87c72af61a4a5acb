// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Holds the packets for addresses whose node is not known, until a node there has identified
 * itself. The address gets only a <em>greeting</em>, which says nothing but who asks.
 *
 * <pre>
 * this node                                     the node at the address
 *    |-- Have(random id), under the mesh key ------&gt;|
 *    |&lt;- Want(end of that packet), under pair key --|
 *    |-- the held packet, under the pair key ------&gt;|
 * </pre>
 *
 * <p>A node with pair keys answers without opening the greeting, so the two need not have the same
 * mesh key. Its answer is never the larger packet. An older node opens the greeting, and asks for
 * the record with the random id, as for any record that it lacks. It gets the held packet once it
 * has proved that it is an older member. Not thread-safe.
 */
final class Greetings {
  /** Each greeting has two ids, and an attempt to join sends about 40 at most. */
  private static final int MAX_IDS = 256;

  /** Bounds the packets that one greeting can cause. A name may stand for several nodes. */
  private static final int MAX_ANSWERS = 16;

  private static final int MAX_UNPROVEN = 64;

  private static final int ANSWER_BYTES =
      PacketSeal.OVERHEAD_BYTES + new Message.Want(List.of(0)).bytes();

  private final PacketSeal seal;
  private final Random random;
  private final Map<Integer, Held> byId = new LinkedHashMap<>();

  /** The packets that are due to nodes which answered, but have not proved who they are. */
  private final Map<NodeId, List<Message>> unproven = new LinkedHashMap<>();

  private record Held(List<Message> packet, Set<NodeId> answered) {}

  Greetings(PacketSeal seal, Random random) {
    this.seal = seal;
    this.random = random;
  }

  /** Holds a packet, and returns the sealed greeting to send in its place. */
  byte[] hold(List<Message> packet) {
    int id = random.nextInt();
    byte[] greeting =
        seal.sealWithMeshKey(GossipCodec.encode(List.of(new Message.Have(List.of(id)))));
    Held held = new Held(packet, new HashSet<>());
    putBounded(byId, id, held, MAX_IDS);
    putBounded(byId, endOf(ByteBuffer.wrap(greeting)), held, MAX_IDS);
    return greeting;
  }

  /** Returns the answer to another node's greeting; empty if that is too short to get one. */
  static List<Message> answer(Bytes greeting) {
    return greeting.size() < ANSWER_BYTES
        ? List.of()
        : List.of(new Message.Want(List.of(endOf(greeting.buffer()))));
  }

  /** True if a packet has the form of an {@link #answer}. */
  static boolean isAnswer(List<Message> packet) {
    return packet.size() == 1
        && packet.get(0) instanceof Message.Want want
        && want.records().size() == 1;
  }

  /** Notes a packet whose sender has not proved who it is. */
  void onUnproven(NodeId sender, List<Message> packet) {
    List<Message> due = release(sender, packet);
    if (!due.isEmpty()) {
      putBounded(unproven, sender, due, MAX_UNPROVEN);
    }
  }

  /** Notes an authentic packet. Returns the held packet that its sender is now due, or none. */
  List<Message> onProven(NodeId sender, List<Message> packet) {
    List<Message> waiting = unproven.remove(sender);
    List<Message> due = release(sender, packet);
    return due.isEmpty() && waiting != null ? waiting : due;
  }

  private List<Message> release(NodeId sender, List<Message> packet) {
    Held held = isAnswer(packet) ? byId.get(((Message.Want) packet.get(0)).records().get(0)) : null;
    return held != null && held.answered().size() < MAX_ANSWERS && held.answered().add(sender)
        ? held.packet()
        : List.of();
  }

  /** Returns the end of a packet's tag, which only those who see the packet know. */
  private static int endOf(ByteBuffer sealed) {
    return sealed.getInt(sealed.limit() - Integer.BYTES);
  }

  private static <K, V> void putBounded(Map<K, V> map, K key, V value, int limit) {
    map.put(key, value);
    if (map.size() > limit) {
      map.remove(map.keySet().iterator().next());
    }
  }
}
