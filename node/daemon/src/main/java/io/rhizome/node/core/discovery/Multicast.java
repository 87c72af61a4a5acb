// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.discovery;

import java.io.IOException;
import java.net.InetAddress;
import java.util.List;

/** Sends and receives announcements on the local network. Lossy and unauthenticated. */
interface Multicast {
  /** Receives announcements on any thread. Must not block. */
  interface Listener {
    /**
     * Handles a node's announcement.
     *
     * @param mesh the claimed mesh id
     * @param node the claimed node id
     * @param at the node's addresses
     * @param port the gossip port
     */
    void onAnnouncement(String mesh, String node, List<InetAddress> at, int port);
  }

  /**
   * Starts announcing and listening. May block for seconds.
   *
   * @return a handle that stops both
   * @throws IOException if the address does not support multicast
   */
  AutoCloseable open(String mesh, String node, InetAddress at, int port, Listener listener)
      throws IOException;
}
