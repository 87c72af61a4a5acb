// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.reply;

import io.rhizome.node.base.error.ServingError;
import java.util.Map;

/**
 * Receives a streamed answer: {@link #onHead} at most once and first, then chunks, then exactly one
 * of {@link #onCompleted} and {@link #fail}. Calls come one at a time, on any thread, and must not
 * block.
 */
public interface StreamReply {
  /** The header that names the node whose engine answered. */
  String SERVED_BY = "rhizome-served-by";

  /** The header that lists the visited nodes, separated by commas. */
  String PATH = "rhizome-path";

  /** The header that names the weights of the engine that streams, if they are known. */
  String WEIGHTS = "rhizome-weights";

  /** The header with the fingerprint of an engine's vectors. Clients do not get it. */
  String VECTORS = "rhizome-vectors";

  /**
   * The header with the microseconds from giving a request of the class batch to a loaded engine
   * until its answer began. Without streaming, that is the run time.
   */
  String ENGINE_MICROS = "rhizome-engine-micros";

  /**
   * An engine began to answer.
   *
   * @param status the HTTP status of the engine, which may be an error of its own
   * @param headers by their names in lower case: the engine's, {@link #SERVED_BY}, {@link #PATH}
   *     and {@code server-timing}
   */
  void onHead(int status, Map<String, String> headers);

  /**
   * The next bytes of the body. Comes only as often as {@link
   * io.rhizome.node.serving.engine.StreamHandle#request} allowed.
   */
  void onChunk(byte[] bytes);

  /** The answer is complete. */
  void onCompleted();

  /** The request failed, or its answer broke off after the head. */
  void fail(ServingError error);
}
