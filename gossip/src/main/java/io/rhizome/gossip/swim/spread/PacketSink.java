// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import io.rhizome.gossip.swim.records.Message;
import java.util.List;

/** Sends packets to one destination. */
@FunctionalInterface
public interface PacketSink {
  /** Sends one packet of at most {@link Message#PACKET_BYTES}; it may be lost. */
  void send(List<Message> packet);
}
