// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.node.executor.Executor.Cancellable;

/** The handle of a running request. Thread-safe; does not block. */
public interface StreamHandle extends Cancellable {
  /** The call of a request that has ended already. */
  StreamHandle NONE = () -> {};

  /**
   * Allows that many more calls of {@link ResponseListener#onChunk}. None is allowed at first. A
   * whole response needs no demand.
   */
  default void request(int chunks) {}

  /** Stops the work, wherever it runs. An engine's connection is closed. Idempotent. */
  @Override
  void cancel();
}
