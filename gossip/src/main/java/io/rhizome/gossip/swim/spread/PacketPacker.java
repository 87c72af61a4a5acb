// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import io.rhizome.gossip.swim.records.Message;
import java.util.ArrayList;
import java.util.List;

/** Packs messages to one receiver into as few packets as their order allows. */
public final class PacketPacker {
  private final PacketSink sink;
  private final List<Message> packet = new ArrayList<>();
  private int bytes;

  public PacketPacker(PacketSink sink) {
    this.sink = sink;
  }

  public void add(Message message) {
    int more = message.bytes();
    if (bytes + more > Message.PACKET_BYTES) {
      flush();
    }
    packet.add(message);
    bytes += more;
  }

  public boolean isEmpty() {
    return packet.isEmpty();
  }

  /** Bytes left in the packet that is sent next. */
  int room() {
    return Message.PACKET_BYTES - bytes;
  }

  /** Sends the buffered messages, if any. */
  public void flush() {
    if (!packet.isEmpty()) {
      sink.send(List.copyOf(packet));
      packet.clear();
      bytes = 0;
    }
  }
}
