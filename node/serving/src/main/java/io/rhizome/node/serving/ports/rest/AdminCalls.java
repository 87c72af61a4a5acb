// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.MessageLite;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.ClientInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.mesh.feature.AdminRoutes.Handler;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.identity.ReceivedProof;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.json.SizeLimit;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;

/** Authorization, input and error handling for the routes below {@code /admin/v1}. */
public final class AdminCalls {
  private static final String OPERATOR = "Rhizome-Operator";
  private static final String NONCE = "Rhizome-Nonce";
  private static final String SIGNATURE = "Rhizome-Signature";
  private static final SizeLimit BODY = new SizeLimit(256 << 10, "the most that this path takes");

  /** The memory that a byte of a body can take while its JSON and the YAML in it are parsed. */
  private static final long PARSED_BYTES_PER_BYTE = 200;

  private static final ResponseHeaders OK =
      ResponseHeaders.builder(HttpStatus.OK)
          .contentType(MediaType.JSON)
          .add(HttpHeaderNames.CACHE_CONTROL, "no-store")
          .build();

  private final RestGuard guard;
  private final OperatorProofs proofs;
  private final InFlightBytes inFlight;
  private final RestErrors errors;

  /** The budget that a body counts against, and the additional charge for its parsed form. */
  private record Memory(InFlightBytes budget, long parsedBytesPerByte) {}

  AdminCalls(RestGuard guard, OperatorProofs proofs, InFlightBytes inFlight, RestErrors errors) {
    this.guard = guard;
    this.proofs = proofs;
    this.inFlight = inFlight;
    this.errors = errors;
  }

  /** Serves callers that have a permission, or an operator's proof for the method and path. */
  public HttpService guarded(Permission permission, Handler handler) {
    return guard.of(permission, serve(handler, new Memory(inFlight, PARSED_BYTES_PER_BYTE)));
  }

  /** Like {@link #guarded}, for a call with a JSON body whose handler makes the whole response. */
  public HttpService responding(
      Permission permission, BiFunction<ServiceRequestContext, JsonNode, HttpResponse> handler) {
    Memory memory = new Memory(inFlight, PARSED_BYTES_PER_BYTE);
    return guard.of(
        permission,
        (ctx, request) ->
            HttpResponse.of(
                BodyReader.read(ctx, request, memory.budget(), BODY)
                    .thenCompose(body ->
                        parse(body, memory)
                            .thenApply(input -> handler.apply(ctx, input))
                            .whenComplete((response, failure) -> body.release()))
                    .exceptionally(this::respond)));
  }

  /** Serves any caller. The handler must not keep the parsed body after it returns. */
  public HttpService open(Handler handler) {
    return serve(handler, new Memory(guard.unknownCallers(), 0));
  }

  private HttpService serve(Handler handler, Memory memory) {
    return (ctx, request) ->
        HttpResponse.of(
            (ctx.method() == HttpMethod.GET
                    ? handleQuery(ctx, handler)
                    : handleBody(ctx, request, handler, memory))
                .thenApply(json -> HttpResponse.of(OK, HttpData.ofUtf8(json.toString())))
                .exceptionally(this::respond));
  }

  private static CompletableFuture<? extends JsonNode> handleQuery(
      ServiceRequestContext ctx, Handler handler) {
    ObjectNode query = JsonNodeFactory.instance.objectNode();
    ctx.queryParams().stream()
        .filter(parameter -> !parameter.getValue().isEmpty())
        .forEach(parameter -> query.put(parameter.getKey(), parameter.getValue()));
    return CompletableFuture.completedFuture(query)
        .thenCompose(input -> handler.handle(ctx, input));
  }

  /** The body counts against the memory budget until the call ends, which bounds waiting calls. */
  private CompletableFuture<? extends JsonNode> handleBody(
      ServiceRequestContext ctx, HttpRequest request, Handler handler, Memory memory) {
    return BodyReader.read(ctx, request, memory.budget(), BODY)
        .thenCompose(body ->
            parse(body, memory)
                .thenCompose(input -> handler.handle(ctx, input))
                .whenComplete((json, failure) -> body.release()));
  }

  private static CompletableFuture<JsonNode> parse(BodyReader.Body body, Memory memory) {
    try {
      RefusedException.reserveOrThrow(
          body.hold(), memory.parsedBytesPerByte() * body.bytes().length);
      return CompletableFuture.completedFuture(ModelEndpoints.object(body.bytes()));
    } catch (MalformedException | RefusedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Returns whether the request carries a proof, which {@link #guarded} verifies. */
  public static boolean hasProof(ServiceRequestContext ctx) {
    return ctx.request().headers().contains(OPERATOR);
  }

  /** Reads the operator's proof from the request's headers. */
  public static ReceivedProof proof(ServiceRequestContext ctx) {
    ObjectNode headers = JsonNodeFactory.instance.objectNode();
    for (String name : List.of(OPERATOR, NONCE, SIGNATURE)) {
      String value = ctx.request().headers().get(name);
      if (value == null) {
        throw Status.UNAUTHENTICATED
            .withDescription(
                "this call needs an operator's proof, but the header %s is missing; see /docs"
                    .formatted(name))
            .asRuntimeException();
      }
      headers.put(name, value);
    }
    RequestFields fields = new RequestFields(headers, OPERATOR, NONCE, SIGNATURE);
    return new ReceivedProof(
        fields.hex(OPERATOR, NodeId.BYTES), fields.hex(NONCE), fields.signature(SIGNATURE));
  }

  /**
   * Returns an interceptor that passes the request's proof on to a node. That node verifies the
   * proof; the check here keeps forged calls off the mesh.
   */
  ClientInterceptor passProof(
      ServiceRequestContext ctx, String method, NodeId node, MessageLite request) {
    ReceivedProof proof = proof(ctx);
    requireOk(proof.verifySignature(proofs, method, node, request));
    return proof.asInterceptor();
  }

  public static void requireOk(Status status) {
    if (!status.isOk()) {
      throw status.asRuntimeException();
    }
  }

  private HttpResponse respond(Throwable failure) {
    Throwable cause = Exceptions.peel(failure);
    if (cause instanceof StatusRuntimeException call) {
      return RestErrors.respond(errorOf(call.getStatus()));
    }
    if (cause instanceof IllegalArgumentException) {
      return RestErrors.respond(
          new ServingError(ErrorCode.INVALID, String.valueOf(cause.getMessage())));
    }
    return RestErrors.respond(
        errors.errorOfBody(
            cause instanceof RejectedExecutionException ? RefusedException.tooManyCalls() : cause));
  }

  static ServingError errorOf(Status status) {
    ErrorCode code =
        switch (status.getCode()) {
          case INVALID_ARGUMENT -> ErrorCode.INVALID;
          case UNAUTHENTICATED -> ErrorCode.UNAUTHENTICATED;
          case PERMISSION_DENIED -> ErrorCode.FORBIDDEN;
          case NOT_FOUND -> ErrorCode.UNKNOWN_MODEL;
          case ABORTED, ALREADY_EXISTS, FAILED_PRECONDITION -> ErrorCode.CONFLICT;
          case RESOURCE_EXHAUSTED -> ErrorCode.OVERLOADED;
          case UNAVAILABLE, CANCELLED -> ErrorCode.UNAVAILABLE;
          case DEADLINE_EXCEEDED -> ErrorCode.DEADLINE_EXCEEDED;
          default -> ErrorCode.INTERNAL;
        };
    return new ServingError(
        code,
        code == ErrorCode.UNAVAILABLE && status.getCause() != null
            ? "the mesh port of that node is not reachable from this node"
            : Objects.requireNonNullElse(status.getDescription(), status.getCode().name()));
  }
}
