// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.CancellationException;
import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.common.util.CompositeException;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.handler.codec.compression.DecompressionException;
import io.netty.util.AttributeKey;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.api.openai.ApiRoute;
import io.rhizome.node.serving.api.openai.ApiStyle;
import io.rhizome.text.Excerpt;
import org.jspecify.annotations.Nullable;

/** Renders application and server errors in the format of the API that a request uses. */
public final class RestErrors implements ServerErrorHandler {
  private static final AttributeKey<Boolean> RECEIVING =
      AttributeKey.valueOf(RestErrors.class, "receiving");

  private final SizeLimit limit;

  RestErrors(SizeLimit limit) {
    this.limit = limit;
  }

  /** Renders an error in the format of Rhizome's own paths. */
  public static HttpResponse respond(ServingError error) {
    return response(ApiStyle.OLLAMA, error.code().http(), error).toHttpResponse();
  }

  /** Renders an error in the format of the request's API. */
  static HttpResponse respond(ServiceRequestContext ctx, ServingError error) {
    return response(style(ctx.path()), error.code().http(), error).toHttpResponse();
  }

  /**
   * Records whether the node waits for the request's body, so that a time-out blames the right
   * side.
   */
  public static void setReceiving(ServiceRequestContext ctx, boolean receiving) {
    var _ = ctx.setAttr(RECEIVING, receiving);
  }

  private static ApiStyle style(String path) {
    return ApiRoute.of(path).style();
  }

  /** Converts a failure, and logs it if it is unexpected. */
  public ServingError errorOf(Throwable failure) {
    Throwable cause = ApiErrors.unwrap(failure);
    if (cause instanceof ContentTooLargeException) {
      return limit.exceeded().error();
    }

    if (cause instanceof RequestTimeoutException) {
      return new ServingError(
          ErrorCode.DEADLINE_EXCEEDED, "the deadline passed before the whole request arrived");
    }
    // The server ends a request's body in these ways once it has responded, as after a timeout.
    if (cause instanceof CancellationException || cause instanceof AbortedStreamException) {
      return new ServingError(ErrorCode.CANCELLED, "the request ended before its body was read");
    }
    return ApiErrors.of(cause);
  }

  /** Converts a failure to receive or decompress a body. */
  public ServingError errorOfBody(Throwable wrapped) {
    Throwable failure = ApiErrors.unwrap(wrapped);
    if (failure instanceof CompositeException several) {
      return errorOfBody(several.getExceptions().get(0));
    }
    if (failure instanceof DecompressionException) {
      return new ServingError(
          ErrorCode.INVALID, "Content-Encoding: the body does not unpack: " + failure.getMessage());
    }
    if (failure instanceof ClosedSessionException || failure instanceof ClosedStreamException) {
      return new ServingError(ErrorCode.CANCELLED, "the client went away");
    }
    return errorOf(failure);
  }

  @Override
  public HttpResponse onServiceException(ServiceRequestContext ctx, Throwable cause) {
    if (cause instanceof HttpStatusException status) {
      return renderStatus(ctx.request().headers(), status.httpStatus()).toHttpResponse();
    }
    if (cause instanceof RequestTimeoutException && !Boolean.TRUE.equals(ctx.attr(RECEIVING))) {
      return respond(ctx, unanswered(ctx));
    }
    return respond(ctx, errorOfBody(cause));
  }

  private static ServingError unanswered(ServiceRequestContext ctx) {
    return new ServingError(
        ErrorCode.UNAVAILABLE,
        "this node has the request, but the mesh did not answer in time; `rhizome status` names its problems"
            + (ctx.method() == HttpMethod.GET
                ? ""
                : ". The change may still take effect, so check that before you repeat it"));
  }

  @Override
  public AggregatedHttpResponse renderStatus(
      @Nullable ServiceRequestContext ctx,
      ServiceConfig config,
      @Nullable RequestHeaders headers,
      HttpStatus status,
      @Nullable String description,
      @Nullable Throwable cause) {
    return renderStatus(headers, status);
  }

  private AggregatedHttpResponse renderStatus(@Nullable RequestHeaders headers, HttpStatus status) {
    String advice = headers == null ? null : Signposts.at(headers.path()).orElse(null);
    if (headers != null && advice != null && (status.code() == 404 || status.code() == 405)) {
      return response(style(headers.path()), 404, new ServingError(ErrorCode.INVALID, advice));
    }
    ServingError error = new ServingError(ErrorCode.INVALID, describe(headers, status));
    return response(style(headers == null ? "" : headers.path()), status.code(), error);
  }

  private String describe(@Nullable RequestHeaders headers, HttpStatus status) {
    String call = headers == null ? "" : headers.method() + " " + Excerpt.of(headers.path()) + ": ";
    if (status.equals(HttpStatus.NOT_FOUND)
        && headers != null
        && headers.path().startsWith("/api/")) {
      return call + "no such path; create and publish models on the engine's machine";
    }
    if (status.equals(HttpStatus.NOT_FOUND)) {
      return call
          + "no such path; inference paths begin with /v2, jobs are at /v1/jobs, metrics at /metrics; /openapi.json has all";
    }
    if (status.equals(HttpStatus.METHOD_NOT_ALLOWED)) {
      return call + "this path takes another method";
    }
    if (status.equals(HttpStatus.REQUEST_ENTITY_TOO_LARGE)) {
      return limit.exceeded().error().message();
    }
    return call + status.reasonPhrase();
  }

  private static AggregatedHttpResponse response(ApiStyle style, int status, ServingError error) {
    ResponseHeadersBuilder headers = ResponseHeaders.builder(HttpStatus.valueOf(status));
    style.errorHeaders(error).forEach(headers::add);
    return AggregatedHttpResponse.of(headers.build(), HttpData.wrap(style.errorBody(error)));
  }
}
