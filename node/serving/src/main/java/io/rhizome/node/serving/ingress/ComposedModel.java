// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.reply.Reply;
import org.jspecify.annotations.Nullable;

/** A name that clients call like a model, and that answers by calling models. */
public interface ComposedModel {
  /**
   * Serves a request that has passed the guards. Does not block.
   *
   * @param steps the sender of the requests to the models
   * @param message an encoded {@code ModelInferRequest}
   * @param frame the content of the only input, if the message lacks it
   */
  Cancellable serve(
      Sender.Step steps,
      byte[] message,
      @Nullable AttachedFrame frame,
      long deadlineNanos,
      Reply reply);
}
