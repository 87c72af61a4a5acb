// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import java.io.IOException;
import java.util.function.Consumer;

/** Sends and receives announcements on the local network. Lossy and unauthenticated. */
public interface Multicast {
  /**
   * The claims of a node.
   *
   * @param mesh the id of its mesh
   * @param address its mesh port, at an address literal
   */
  record Announcement(String mesh, NodeId node, Endpoint address) {}

  /** An announcement that lasts until it is closed. Its methods may block for seconds. */
  interface Session extends AutoCloseable {
    /** Asks the other nodes to announce themselves again. Throws if the session has broken down. */
    void search() throws IOException;

    @Override
    void close();
  }

  /**
   * Starts to announce this node, to answer for its stable name, and to listen. May block for
   * seconds.
   *
   * @param listener is called on any thread, and must not block
   * @throws IOException if the address does not support multicast
   */
  Session open(Announcement own, Consumer<Announcement> listener) throws IOException;
}
