// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.node.base.error.ServingError;
import java.io.IOException;
import java.util.Map;

/**
 * Receives the outcome of a request. Calls come one at a time, on any thread, and must not block.
 *
 * <p>An engine's response comes as a stream: {@link #onHead}, chunks, and {@link #onCompleted}.
 * That of a model in a node comes whole, in {@link #onResponse}. {@link #onFailed} may end a
 * request at any time before that.
 */
public interface ResponseListener {
  /** The header that names the node that answered. */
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
   * An engine began to answer. From here on the request cannot be repeated elsewhere.
   *
   * @param status the HTTP status of the engine, which may be an error of its own
   * @param headers by their names in lower case. Nodes add {@link #SERVED_BY}, {@link #PATH} and
   *     {@code server-timing}.
   */
  void onHead(int status, Map<String, String> headers);

  /** The next bytes of the body. Comes only as often as {@link StreamHandle#request} allowed. */
  void onChunk(byte[] bytes);

  /** Returns the listener to which the sender may give chunks in place of this one. */
  default ResponseListener chunkListener() {
    return this;
  }

  /** The stream is complete. */
  void onCompleted();

  /** A whole response has come. A listener that reads only streams gets all its chunks at once. */
  default void onResponse(Response response) {
    try (response) {
      onHead(200, response.timing().addTo(response.headers()));
      for (byte[] piece = response.nextPiece(); piece.length > 0; piece = response.nextPiece()) {
        onChunk(piece);
      }
    } catch (IOException e) {
      onFailed(Response.unreadable(e));
      return;
    }
    onCompleted();
  }

  /** The request failed, or its stream broke off after the head. */
  void onFailed(ServingError error);

  /** Fails a request that has not started, and returns its handle. */
  default StreamHandle refuse(ServingError error) {
    onFailed(error);
    return StreamHandle.NONE;
  }

  /** The listener of a request for tensors, whose response always comes whole. */
  interface Unary extends ResponseListener {
    @Override
    void onResponse(Response response);

    @Override
    default void onHead(int status, Map<String, String> headers) {
      throw new IllegalStateException("a request for tensors got a stream");
    }

    @Override
    default void onChunk(byte[] bytes) {}

    @Override
    default void onCompleted() {}
  }
}
