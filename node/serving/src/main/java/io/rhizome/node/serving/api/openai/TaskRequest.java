// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;

/** A request at a {@link TaskRoute}, which knows how its client wants the model's answer. */
public interface TaskRequest {
  /**
   * Begins the body of the answer.
   *
   * @throws IOException if the response is not that of the task
   * @throws MalformedException if the response shows that the request cannot be met
   */
  Body answer(ModelInferResponse response) throws IOException, MalformedException;

  /** The estimated tokens of the input. */
  default long tokens() {
    return 0;
  }

  /** The bytes of the request that stay in memory until the answer is written. */
  default long keptBytes() {
    return 0;
  }

  /** Writes the body of an answer in pieces. One call at a time. */
  interface Body {
    default String contentType() {
      return "application/json";
    }

    /** Returns the next piece. */
    byte[] next();

    /** Returns whether the last piece has been written. */
    boolean isComplete();
  }
}
