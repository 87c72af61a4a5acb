// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.util.Optional;

/** A child process that answers one model's requests over HTTP. Thread-safe; does not block. */
public interface ModelServer {
  /**
   * A running process. Each restart has a new port and a new key.
   *
   * @param url the address on loopback
   * @param key the API key
   * @param contextTokens the longest prompt with its answer
   * @param slots the number of requests that it runs at once
   */
  record Instance(String url, String key, int contextTokens, int slots) {}

  /** Returns the running process; empty during a restart and after an unload. */
  Optional<Instance> instance();

  /**
   * Begins a request, which the caller must {@link #release}. Fails with {@code NOT_LOADED} if no
   * process runs.
   */
  Instance acquire() throws InferenceException;

  /** Ends a request. */
  void release();
}
