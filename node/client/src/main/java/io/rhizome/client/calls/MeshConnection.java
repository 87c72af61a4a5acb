// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.Channel;
import java.io.IOException;

/** A way into the mesh, through one node or through changing ones. Thread-safe. */
public interface MeshConnection extends AutoCloseable {
  /** Calls that must all reach the same node, such as those of an upload. */
  interface NodeCalls<T> {
    T run(NodeClient node) throws IOException, InterruptedException;
  }

  /** Returns the channel for calls that any node can answer. */
  Channel channel();

  /** Runs calls at one node. They fail if that node does. */
  <T> T atOneNode(NodeCalls<T> calls) throws IOException, InterruptedException;

  @Override
  void close();

  /** Returns a connection that always uses this node, and closes it in the end. */
  static MeshConnection to(NodeClient node) {
    return new MeshConnection() {
      @Override
      public Channel channel() {
        return node.channel();
      }

      @Override
      public <T> T atOneNode(NodeCalls<T> calls) throws IOException, InterruptedException {
        return calls.run(node);
      }

      @Override
      public void close() {
        node.close();
      }
    };
  }
}
