// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A request that becomes a {@code ModelInferRequest} of the Open Inference Protocol. */
public interface TensorBody extends IngressBody {
  /** Returns whether the body names no tensors, so that the model's metadata must supply them. */
  default boolean needsMetadata() {
    return false;
  }

  /** Returns whether the body may hold records, whose fields the model's parameters name. */
  default boolean needsParameters() {
    return false;
  }

  /** Returns the body to read for a model with these parameters. */
  default TensorBody withParameters(Map<String, String> parameters) {
    return this;
  }

  /**
   * Parses the body, and returns the message for the resolved model.
   *
   * @param model empty unless {@link #needsMetadata}
   */
  TensorMessage read(Target target, ModelMetadataResponse model)
      throws MalformedException, RefusedException;

  /** Returns the frame that is the content of the message's only input, if there is one. */
  default @Nullable AttachedFrame frame() {
    return null;
  }

  /**
   * Addresses a parsed request to the resolved model, within the size limit and memory budget.
   *
   * @param hold has the memory that the request's tensors lie in
   */
  static TensorMessage forTarget(
      ModelInferRequest.Builder request, Target target, int maxBytes, InFlightBytes.Hold hold)
      throws RefusedException {
    ModelInferRequest named =
        request
            .setModelName(target.model())
            .setModelVersion(target.version() == 0 ? "" : Long.toString(target.version()))
            .build();
    if (named.getSerializedSize() > maxBytes) {
      throw RefusedException.tooLarge(
          "the request has more than %d bytes (request.maxBytes)".formatted(maxBytes));
    }
    long keptBytes = hold.bytes();
    // A request that is forwarded exists twice for a moment.
    RefusedException.reserveOrThrow(hold, named.getSerializedSize());
    return TensorMessage.of(named, keptBytes);
  }
}
