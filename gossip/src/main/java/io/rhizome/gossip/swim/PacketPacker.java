// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import java.util.ArrayList;
import java.util.List;

/** Packs messages to one receiver into as few packets as their order allows. */
final class PacketPacker {
  private final PacketSink sink;
  private final List<Message> packet = new ArrayList<>();
  private int bytes;

  PacketPacker(PacketSink sink) {
    this.sink = sink;
  }

  void add(Message message) {
    int more = message.bytes();
    if (bytes + more > Message.PACKET_BYTES) {
      flush();
    }
    packet.add(message);
    bytes += more;
  }

  boolean isEmpty() {
    return packet.isEmpty();
  }

  /** Bytes left in the packet that is sent next. */
  int room() {
    return Message.PACKET_BYTES - bytes;
  }

  /** Sends the buffered messages, if any. */
  void flush() {
    if (!packet.isEmpty()) {
      sink.send(List.copyOf(packet));
      packet.clear();
      bytes = 0;
    }
  }
}
