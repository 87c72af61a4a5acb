// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;

/**
 * Carries RPCs between voters. May lose, delay, duplicate and reorder them, but never fabricates
 * one. Thread-safe. Does not block.
 */
public interface VoterTransport {
  /**
   * Calls a node's {@link Handler}.
   *
   * @return the response, or a {@link java.net.ConnectException} or {@link
   *     java.util.concurrent.TimeoutException}, in which case the handler may still have run
   */
  CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long timeoutNanos);

  /**
   * Runs a short task later, on a thread that carries calls: the calling thread, if it is one.
   * Timers and heartbeats thus wake no other thread. The task must not block.
   */
  Future<?> schedule(Runnable task, long delayNanos);

  /** Sets the handler for inbound calls, replacing the previous one. */
  void serve(Handler handler);

  /** Answers calls. Thread-safe; does not block. */
  @FunctionalInterface
  interface Handler {
    /**
     * Handles one call.
     *
     * @param from the authenticated identity of the connection, never a value from the message
     * @return the response; the caller sees any failure as a {@link java.net.ConnectException}
     */
    CompletionStage<byte[]> handle(NodeId from, String subject, byte[] body);
  }
}
