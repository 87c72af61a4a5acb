// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import org.jspecify.annotations.Nullable;

/** Observes request events, for statistics and invariant checks. */
public interface RequestObserver {
  /** Called when a client sends a request. */
  default void onEntered(ClientRequest call) {}

  /** Called when a node sends a load probe. */
  default void onProbe(long nowNanos) {}

  /** Called when a request reaches the queue of one of so many nodes, which has so many already. */
  default void onOffered(long nowNanos, int present, int nodes) {}

  /** Called when a node receives a request's payload from a peer. */
  default void onPayload(int node, Request request) {}

  /**
   * Called when a node starts or queues a local attempt for the client's request of this number.
   */
  default void onRun(int node, Request request, long number) {}

  /** Called when a node starts loading the model. */
  default void onLoad(int node) {}

  /**
   * Called when the client receives a response or an error.
   *
   * @param failure null on success
   */
  default void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {}
}
