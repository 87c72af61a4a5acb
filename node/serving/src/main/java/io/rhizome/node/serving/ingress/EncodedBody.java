// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.dispatch.tensors.InferMessage;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import org.jspecify.annotations.Nullable;

/**
 * A {@code ModelInferRequest} from gRPC. Raw tensors pass unparsed. Large typed contents are
 * converted here, so that no later node parses them on an event loop.
 */
final class EncodedBody implements TensorBody {
  private final byte[] message;
  private final long timeoutNanos;
  private final int maxBytes;

  /** The memory of the conversion; null if the message needs none. */
  private final InFlightBytes.@Nullable Hold hold;

  private Name name = new Name("", 0);

  EncodedBody(byte[] message, long timeoutNanos, int maxBytes, InFlightBytes memory) {
    this.message = message;
    this.timeoutNanos = timeoutNanos;
    this.maxBytes = maxBytes;
    this.hold = InferMessage.isLarge(message) ? memory.hold() : null;
  }

  /** Counts a large message while it waits for a thread. The call of a stream no longer does. */
  void reserve() throws RefusedException {
    if (hold != null) {
      RefusedException.reserveOrThrow(hold, message.length);
    }
  }

  @Override
  public boolean isLarge() {
    return hold != null;
  }

  @Override
  public Name name() throws MalformedException {
    RequestHead head = RequestHead.scan(message);
    if (head.modelName().isEmpty()) {
      throw new MalformedException("model_name is missing");
    }
    name = new Name(head.modelName(), head.version());
    return name;
  }

  @Override
  public TensorMessage read(Target target, ModelMetadataResponse model)
      throws MalformedException, RefusedException {
    if (hold == null) {
      return TensorMessage.of(
          target.equals(new Target(name.model(), name.version()))
              ? message
              : ModelNames.renamed(message, target));
    }
    InferMessage parsed = InferMessage.parse(message);
    long bytes = parsed.convertedBytes();
    if (bytes > maxBytes) {
      throw RefusedException.tooLarge(
          "the inputs' contents take %d bytes as tensors, more than %d (request.maxBytes)"
              .formatted(bytes, maxBytes));
    }
    RefusedException.reserveOrThrow(hold, bytes);
    return TensorBody.forTarget(parsed.toRaw(maxBytes).toBuilder(), target, maxBytes, hold);
  }

  @Override
  public long timeoutNanos() {
    return timeoutNanos;
  }

  @Override
  public void release() {
    if (hold != null) {
      hold.release();
    }
  }
}
