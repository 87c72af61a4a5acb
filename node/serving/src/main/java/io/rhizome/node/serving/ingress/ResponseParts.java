// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.protocol.inference.ModelInferResponse;

/** Receives the responses that precede the last one of a request. */
@FunctionalInterface
public interface ResponseParts {
  /** Queues a response without blocking. Runs {@code onSent} when the client can take more. */
  void send(ModelInferResponse part, Runnable onSent);
}
