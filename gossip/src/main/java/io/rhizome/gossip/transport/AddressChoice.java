// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Chooses among the addresses of a member that has several. Thread-safe; does not block. */
public interface AddressChoice {
  /** Uses the addresses that the protocol names. */
  AddressChoice ADVERTISED =
      new AddressChoice() {
        @Override
        public List<Endpoint> forDatagram(Endpoint to, @Nullable NodeId pinged) {
          return List.of(to);
        }

        @Override
        public Endpoint forStream(NodeId to, Endpoint at) {
          return at;
        }

        @Override
        public void onDatagram(NodeId sender, Endpoint from) {}
      };

  /**
   * Returns the addresses that get a copy of a datagram.
   *
   * @param pinged the member that should answer it; null if it holds no ping
   */
  List<Endpoint> forDatagram(Endpoint to, @Nullable NodeId pinged);

  /** Returns the address to dial in place of {@code at}, if no stream to a member is open. */
  Endpoint forStream(NodeId to, Endpoint at);

  /** Reports an authentic datagram. */
  void onDatagram(NodeId sender, Endpoint from);
}
