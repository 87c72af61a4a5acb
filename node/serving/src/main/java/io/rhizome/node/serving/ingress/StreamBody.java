// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.EngineRequest;

/**
 * A request in an engine's own protocol. A model in a node answers it whole, and an engine with a
 * stream.
 */
public interface StreamBody extends IngressBody {
  /** Such a request also has no default deadline. */
  @Override
  default boolean usesTokens() {
    return true;
  }

  /** Returns whether the response begins with its first token. Called after {@link #message}. */
  default boolean isStreamed() {
    return false;
  }

  /** Returns the request for the engine. Called once the request has passed all guards. */
  EngineRequest message() throws MalformedException, RefusedException;
}
