// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.reply.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;

/**
 * Refuses the answer to a text that was cut, unless the request, a route or the model's push
 * permits that. Only a holder can count tokens, so it cuts and marks. The entry node judges the
 * mark, because it sees the whole request, and holders of release 0.6 cut without asking.
 */
final class TruncationGuard implements Reply {
  private static final ByteString TEXT = ByteString.copyFromUtf8("text");
  private static final Marshaller<ModelInferResponse> RESPONSES =
      ProtoUtils.marshaller(ModelInferResponse.getDefaultInstance());

  private final Ingress.Dependencies parts;
  private final InboundRequest inbound;
  private final Reply client;

  private TruncationGuard(Ingress.Dependencies parts, InboundRequest inbound, Reply client) {
    this.parts = parts;
    this.inbound = inbound;
    this.client = client;
  }

  /** Returns {@code client} itself unless the request has texts. */
  static Reply around(Reply client, Ingress.Dependencies parts, InboundRequest inbound) {
    return RequestHead.hasInput(inbound.message(), TEXT)
        ? new TruncationGuard(parts, inbound, client)
        : client;
  }

  @Override
  public void answer(InputStream stream, RequestTiming timing) {
    if (Truncation.isUnmarked(stream)) {
      client.answer(stream, timing);
      return;
    }
    ModelInferResponse response;
    try (stream) {
      // The answer of this node's own executor is not encoded yet, so nothing is copied.
      response = RESPONSES.parse(stream);
    } catch (IOException | StatusRuntimeException e) {
      fail(new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
      return;
    }
    SortedSet<Integer> cut = Truncation.of(response);
    if (cut.isEmpty()) {
      client.answer(RESPONSES.stream(response), timing);
      return;
    }
    Optional<Boolean> asked;
    try {
      asked = Truncation.permissionOf(RawMessages.inferRequest(inbound.message()));
    } catch (IOException e) {
      fail(ApiErrors.of(e));
      return;
    }
    var unused =
        findPermission(asked, response)
            .whenComplete(
                (permitted, failure) -> {
                  if (failure != null) {
                    fail(ApiErrors.of(failure));
                  } else if (permitted) {
                    parts.serving().counters().addTruncated(inbound.request().model(), cut.size());
                    client.answer(RESPONSES.stream(response), timing);
                  } else {
                    parts
                        .serving()
                        .counters()
                        .reportFailure(inbound.request().model(), ErrorCode.INVALID);
                    fail(refusal(cut, Truncation.tokenLimit(response), asked.isPresent()));
                  }
                });
  }

  private CompletableFuture<Boolean> findPermission(
      Optional<Boolean> asked, ModelInferResponse response) {
    try {
      if (asked.isPresent() || parts.serving().mayTruncate(inbound.request())) {
        return CompletableFuture.completedFuture(asked.orElse(true));
      }
      long version = RequestHead.parseVersion(response.getModelVersion());
      return parts
          .served()
          .parameters(new Target(inbound.request().model(), version))
          .thenApply(pushed -> Boolean.parseBoolean(pushed.get(Truncation.PERMISSION)));
    } catch (MalformedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private ServingError refusal(SortedSet<Integer> cut, long limit, boolean forbidden) {
    String model = inbound.request().model();
    String remedy =
        forbidden
            ? "The request's own field \"truncate\": false forbids a cut. Split the text, or set that field to true"
            : ("Split it, or let it be cut: send \"truncate\": true"
                    + " (in \"parameters\" at /v2/models; --truncate for a command), or run `rhizome model truncate %s` for all"
                    + " requests that do not forbid it")
                .formatted(model);
    String message =
        "text %d%s%s'%s'%s. %s"
            .formatted(
                cut.first(),
                cut.size() == 1 ? "" : " (and %d more)".formatted(cut.size() - 1),
                Truncation.REFUSAL,
                model,
                limit == 0
                    ? ", which `rhizome model show` gives"
                    : ", which is %d tokens".formatted(limit),
                remedy);
    return new ServingError(ErrorCode.INVALID, message).because(Set.of(Reason.CONTEXT_EXCEEDED));
  }

  @Override
  public void fail(ServingError error) {
    client.fail(error);
  }
}
