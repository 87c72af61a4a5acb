// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the packets for addresses whose node is not known, until a node there has identified
 * itself. The address gets only a <em>greeting</em>, which says nothing but who asks.
 *
 * <pre>
 * this node                                     the node at the address
 *    |-- its own id, and random bytes -------------&gt;|
 *    |&lt;- the end of that packet, under pair key ----|
 *    |-- the held packet, under the pair key ------&gt;|
 * </pre>
 *
 * <p>The answer is never the larger packet. Anybody can obtain an answer and deliver it from any
 * address, so it is no sign of life, and only this class reads it. Not thread-safe.
 */
final class Greetings {
  /** An attempt to join sends about 40 greetings at most. */
  private static final int MAX_HELD = 128;

  /** Bounds the packets that one greeting can cause. A name may stand for several nodes. */
  private static final int MAX_ANSWERS = 16;

  /** No message has the type 0, so an answer is no valid packet of gossip. */
  private static final short ANSWER_MARK = 0;

  private static final int ANSWER_BYTES = Short.BYTES + Integer.BYTES;

  /**
   * A node that gets no answer by datagram greets again, also over a stream, which has no limit.
   */
  static final int MAX_REPLIES_PER_SECOND = 256;

  /** A node may greet several addresses of this one within a second. */
  static final int MAX_REPLIES_PER_NODE = 16;

  private static final long SECOND_NANOS = 1_000_000_000L;

  private final PacketSeal seal;
  private final Random random;
  private final Map<Integer, Held> byId = new LinkedHashMap<>();

  private final Map<NodeId, Integer> repliesByNode = new HashMap<>();
  private long repliesSinceNanos;
  private int replies;

  private record Held(List<Message> packet, Set<NodeId> answered) {}

  Greetings(PacketSeal seal, Random random) {
    this.seal = seal;
    this.random = random;
  }

  /** Holds a packet, and returns the sealed greeting to send in its place. */
  byte[] hold(List<Message> packet) {
    byte[] greeting = seal.greeting(ANSWER_BYTES, random);
    byId.put(endOf(ByteBuffer.wrap(greeting)), new Held(packet, new HashSet<>()));
    if (byId.size() > MAX_HELD) {
      byId.remove(byId.keySet().iterator().next());
    }
    return greeting;
  }

  /** Returns the content of the answer to a greeting; null if that is too short to get one. */
  static byte @Nullable [] answer(Bytes greeting) {
    return greeting.size() < PacketSeal.OVERHEAD_BYTES + ANSWER_BYTES
        ? null
        : ByteBuffer.allocate(ANSWER_BYTES)
            .putShort(ANSWER_MARK)
            .putInt(endOf(greeting.buffer()))
            .array();
  }

  /** True if the content of a packet is an {@link #answer}. */
  static boolean isAnswer(Bytes content) {
    ByteBuffer in = content.buffer();
    return content.size() == ANSWER_BYTES && in.getShort() == ANSWER_MARK;
  }

  /** Returns the held packet that the sender of an {@link #answer} is due, or none. */
  List<Message> onAnswer(NodeId sender, Bytes answer) {
    Held held = byId.get(endOf(answer.buffer()));
    return held != null && held.answered().size() < MAX_ANSWERS && held.answered().add(sender)
        ? held.packet()
        : List.of();
  }

  /**
   * Counts a datagram that anybody may have caused in a node's name. False if it is one too many.
   */
  boolean tryReply(long nowNanos, NodeId named) {
    if (replies == 0 || nowNanos - repliesSinceNanos >= SECOND_NANOS) {
      repliesSinceNanos = nowNanos;
      replies = 0;
      repliesByNode.clear();
    }
    if (replies == MAX_REPLIES_PER_SECOND
        || repliesByNode.getOrDefault(named, 0) == MAX_REPLIES_PER_NODE) {
      return false;
    }
    replies++;
    repliesByNode.merge(named, 1, Integer::sum);
    return true;
  }

  /** Returns the end of a packet, which only those who see the packet know. */
  private static int endOf(ByteBuffer sealed) {
    return sealed.getInt(sealed.limit() - Integer.BYTES);
  }
}
