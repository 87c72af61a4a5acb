// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The ranges of one chunk that is partly here. Only the whole chunk can be verified, so wrong bytes
 * are blamed on a peer only if it sent all of them. Not thread-safe.
 */
final class ChunkAssembly {
  final int chunk;
  private final int length;

  /** The lengths of the ranges that are not requested, by offset. */
  private final NavigableMap<Integer, Integer> unasked = new TreeMap<>();

  /** The lengths of the ranges that are in flight, by offset. */
  private final NavigableMap<Integer, Integer> asked = new TreeMap<>();

  private @Nullable NodeId sender;
  private boolean mixed;

  /** True once bytes of several senders were wrong together. One peer must then send them all. */
  private boolean needsOneSender;

  /** Begins a chunk whose first bytes may be on disk from an earlier download. */
  ChunkAssembly(int chunk, int length, int bytesOnDisk) {
    this.chunk = chunk;
    this.length = length;
    this.mixed = bytesOnDisk > 0;
    unasked.put(bytesOnDisk, length - bytesOnDisk);
  }

  boolean hasUnasked() {
    return !unasked.isEmpty();
  }

  boolean hasAsked() {
    return !asked.isEmpty();
  }

  /** True if all ranges have arrived, so the chunk awaits its verification. */
  boolean isWritten() {
    return !hasAsked() && !hasUnasked();
  }

  /** The peer that sent the latest range, of which there must be one. */
  NodeId lastSender() {
    return Objects.requireNonNull(sender);
  }

  /** The bytes before the first gap. */
  int leadingBytes() {
    return Math.min(
        unasked.isEmpty() ? length : unasked.firstKey(),
        asked.isEmpty() ? length : asked.firstKey());
  }

  /** True if a peer can continue this chunk now. */
  boolean canPass() {
    return hasUnasked() && !(hasAsked() && needsOneSender);
  }

  /** Lets a peer continue this chunk, or begin it anew if it must send all of it. */
  void passTo(Neighbour peer) {
    if (needsOneSender && !Objects.equals(sender, peer.id())) {
      restart();
    }
  }

  /** Marks the first unasked range as requested, and returns its offset and length. */
  Map.Entry<Integer, Integer> ask(int maxBytes) {
    Map.Entry<Integer, Integer> gap = unasked.pollFirstEntry();
    int bytes = Math.min(maxBytes, gap.getValue());
    if (bytes < gap.getValue()) {
      unasked.put(gap.getKey() + bytes, gap.getValue() - bytes);
    }
    asked.put(gap.getKey(), bytes);
    return Map.entry(gap.getKey(), bytes);
  }

  void onLost(DownloadStep.Ask ask) {
    asked.remove(ask.offset());
    unasked.put(ask.offset(), ask.length());
  }

  void onArrived(DownloadStep.Ask ask) {
    asked.remove(ask.offset());
    mixed |= sender != null && !sender.equals(ask.peer());
    sender = ask.peer();
  }

  /** Begins anew after a wrong digest. Returns the peer to blame; null if there were several. */
  @Nullable NodeId onWrongBytes() {
    NodeId culprit = mixed ? null : sender;
    needsOneSender |= mixed;
    restart();
    return culprit;
  }

  private void restart() {
    unasked.clear();
    unasked.put(0, length);
    sender = null;
    mixed = false;
  }
}
