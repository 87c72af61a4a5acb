// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import org.jspecify.annotations.Nullable;

/** Observes request events, for statistics and invariant checks. */
public interface RequestObserver {
  /** Called when a node receives a request's payload from a peer. */
  default void onPayload(int node, Request request, ClientRequest call) {}

  /** Called when a node starts or queues a local attempt. */
  default void onRun(int node, Request request, ClientRequest call) {}

  /** Called when a node starts loading the model. */
  default void onLoad(int node) {}

  /**
   * Called when the client receives a response or an error.
   *
   * @param failure null on success
   */
  default void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {}
}
