// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.response.ResponseListener;

/** A name that clients call like a model, and that answers by calling models. */
public interface ComposedModel {
  /**
   * Serves a request that has passed the guards. Does not block.
   *
   * @param steps the sender of the requests to the models
   */
  Cancellable serve(
      Sender.Step steps,
      InboundRequest.ForModel input,
      long deadlineNanos,
      ResponseListener listener);
}
