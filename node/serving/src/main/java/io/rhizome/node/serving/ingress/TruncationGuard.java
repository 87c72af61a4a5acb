// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.tasks.TextShapes;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;

/**
 * Refuses the answer to a text that was cut, unless the request, a route or the model's push
 * permits that. Only a holder can count tokens, so it cuts and marks. The entry node judges the
 * mark, because it sees the whole request, and holders of release 0.6 cut without asking.
 */
final class TruncationGuard implements ResponseListener.Unary {
  private static final ByteString TEXT = ByteString.copyFromUtf8("text");
  private static final ByteString TEXT_OR_IMAGE = ByteString.copyFromUtf8(TextShapes.TEXT_OR_IMAGE);

  private final Ingress.Dependencies parts;
  private final InboundRequest inbound;
  private final ResponseListener client;

  private TruncationGuard(
      Ingress.Dependencies parts, InboundRequest inbound, ResponseListener client) {
    this.parts = parts;
    this.inbound = inbound;
    this.client = client;
  }

  /** Returns {@code client} itself unless the request has texts. */
  static ResponseListener around(
      ResponseListener client, Ingress.Dependencies parts, InboundRequest inbound) {
    return inbound.forModel().message().hasInput(TEXT)
            || inbound.forModel().message().hasInput(TEXT_OR_IMAGE)
        ? new TruncationGuard(parts, inbound, client)
        : client;
  }

  @Override
  public void onResponse(Response whole) {
    if (Truncation.isUnmarked(whole.body())) {
      client.onResponse(whole);
      return;
    }
    try {
      ModelInferResponse response = whole.tensors();
      SortedSet<Integer> cut = Truncation.of(response);
      if (cut.isEmpty()) {
        client.onResponse(Response.of(response, whole.timing()));
      } else {
        judge(response, cut, whole.timing());
      }
    } catch (IOException e) {
      onFailed(Response.unreadable(e));
    } catch (MalformedException e) {
      onFailed(ApiErrors.of(e));
    }
  }

  private void judge(ModelInferResponse response, SortedSet<Integer> cut, RequestTiming timing)
      throws MalformedException {
    Optional<Boolean> asked = Truncation.permissionOf(inbound.forModel().message().parse());
    var _ =
        findPermission(asked, response)
            .whenComplete((permitted, failure) -> {
              if (failure != null) {
                onFailed(ApiErrors.of(failure));
              } else if (permitted) {
                inbound.stats().setTruncatedTexts(cut.size());
                client.onResponse(Response.of(response, timing));
              } else {
                onFailed(refusal(cut, Truncation.tokenLimit(response), asked.isPresent()));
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
  public void onFailed(ServingError error) {
    client.onFailed(error);
  }
}
