// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.EngineRequest;

/** A request in an engine's own protocol, whose answer comes back as a stream of bytes. */
public interface StreamBody extends IngressBody {
  /**
   * Returns whether the request is for a language model. Such a request costs tokens and has no
   * default deadline.
   */
  default boolean usesTokens() {
    return true;
  }

  /** Returns the request for the engine. Called once the request has passed all guards. */
  EngineRequest message() throws MalformedException, RefusedException;
}
