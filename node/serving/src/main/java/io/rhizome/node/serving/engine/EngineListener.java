// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import java.util.Map;

/**
 * Receives the answer of an engine: {@link #onHead} at most once and first, then chunks, then
 * exactly one of {@link #onCompleted} and {@link #onFailed}. Calls come one at a time, on any
 * thread, and must not block.
 */
public interface EngineListener {
  /**
   * The engine began to answer. From here on the request cannot be repeated elsewhere.
   *
   * @param headers by their names in lower case
   */
  void onHead(int status, Map<String, String> headers);

  /** The next bytes of the body. Comes only as often as {@link StreamHandle#request} allowed. */
  void onChunk(byte[] bytes);

  /** The answer is complete. */
  void onCompleted();

  /** The engine gave no answer, or broke it off after the head. */
  void onFailed(EngineFailure failure);
}
