// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.MalformedException;

/**
 * A request as its protocol received it. The {@link Ingress} decides whether, when and on which
 * thread it is parsed. Calls come one at a time, {@link #name} first.
 */
public interface IngressBody {
  /**
   * The model that a request asks for.
   *
   * @param model a model's name or an alias
   * @param version 0 for the current one
   */
  record Name(String model, long version) {}

  /** Returns whether parsing takes too long for an event loop; see {@link ParserThreads}. */
  boolean isLarge();

  /** Returns the requested model. May scan the body, but must build nothing large from it. */
  Name name() throws MalformedException, RefusedException;

  /** Returns whether the request is for a language model, which costs tokens. */
  default boolean usesTokens() {
    return false;
  }

  /** Returns the time limit that the client set, or 0. Called after the body was parsed. */
  default long timeoutNanos() {
    return 0;
  }

  /** Releases the body's memory, when the request is refused or passed on. Idempotent. */
  default void release() {}
}
