// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.function.Function;

/**
 * A request in the form that one engine takes.
 *
 * @param relay brings the engine's answer into the form that the client expects
 */
public record AdaptedRequest(EngineRequest request, Relay relay) {
  /** Connects an engine's answer with its receiver. */
  public interface Relay {
    /** Starts the request by calling {@code engine} once, or answers it without the engine. */
    StreamHandle start(Function<ResponseListener, StreamHandle> engine, ResponseListener listener);
  }

  /** Returns a request whose answer passes unchanged. */
  public static AdaptedRequest plain(EngineRequest request) {
    return new AdaptedRequest(request, Function::apply);
  }

  /** Returns a request that fails without reaching the engine. */
  public static AdaptedRequest failing(EngineRequest request, ServingError failure) {
    return new AdaptedRequest(request, (engine, listener) -> listener.refuse(failure));
  }
}
