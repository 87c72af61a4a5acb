// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AsciiString;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.OpenInferenceJson;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ingress.RequestHints;
import io.rhizome.node.serving.ingress.Sender;
import java.util.concurrent.CompletableFuture;

/**
 * Serves {@code POST /v2/models/{model}[/versions/{version}]/infer}, and KServe's {@code
 * /v1/models/{model}:predict}. Converts the body to the equivalent gRPC message and writes the
 * response in the requested formats. An image body becomes the model's only input.
 *
 * <p>The timeout is Triton's {@code parameters.timeout} in microseconds, or the node's default. It
 * starts when the whole request has arrived.
 */
final class InferEndpoint implements HttpService {
  /** The request and response header with the length of the JSON before binary tensor data. */
  static final AsciiString JSON_BYTES = AsciiString.cached(OpenInferenceJson.JSON_BYTES);

  /** The response header with the age of this node's policy, sent only if it is stale. */
  static final AsciiString POLICY_AGE = AsciiString.cached("rhizome-policy-age-seconds");

  private final Dependencies parts;

  /**
   * The dependencies of inference calls.
   *
   * @param access tells the age of the policy
   * @param served describes models
   * @param threads parses and writes large bodies
   * @param body the size limit of a body and of the encoded request
   */
  record Dependencies(
      Ingress ingress,
      Access access,
      Serving serving,
      ServedModels served,
      ParserThreads threads,
      RestErrors errors,
      SizeLimit body) {
    CompletableFuture<BodyReader.Body> read(ServiceRequestContext ctx, HttpRequest http) {
      return BodyReader.read(ctx, http, serving.inFlightBytes(), body);
    }

    PortTimer startTimer() {
      return new PortTimer(threads.loops().runtime());
    }

    Sender sender(ClientCredentials credentials, ServiceRequestContext ctx) {
      RequestHeaders headers = ctx.request().headers();
      return new Sender.Client(
          credentials,
          headers.get(RequestHints.CLASS),
          headers.get(RequestHints.AFFINITY),
          serving.caller(headers.get(TraceContext.PARENT), headers.get(TraceContext.STATE)),
          RequestIdHeader.arrival(ctx));
    }

    /** Returns the error of a body that did not arrive or parse. Counts it for a known caller. */
    ServingError refuseBody(ServiceRequestContext ctx, Throwable failure) {
      ServingError error = errors.errorOfBody(failure);
      return RestGuard.isAuthorized(ctx)
          ? ingress.countRefusal(RestGuard.caller(ctx), RequestIdHeader.arrival(ctx), error)
          : error;
    }
  }

  InferEndpoint(Dependencies parts) {
    this.parts = parts;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest http) {
    return serve(
        ctx,
        http,
        String.valueOf(ctx.pathParam("model")),
        ctx.pathParams().getOrDefault("version", ""));
  }

  /** Serves a request of either protocol for a model. The version may be empty. */
  HttpResponse serve(ServiceRequestContext ctx, HttpRequest http, String model, String version) {
    // An attached server knows neither a suffix nor versions at :predict, so these are converted.
    boolean passes = model.indexOf(':') < 0 && (version.isEmpty() || !InferCall.predicts(ctx));
    // A version in the path is the engine's own, which an alias does not cover.
    String resolved = version.isEmpty() ? parts.served().names().current(model, 0).model() : model;
    if (passes && parts.served().isOfOpenInferenceServer(resolved)) {
      return serveByServer(ctx, http, model, version);
    }
    InferCall call = new InferCall(parts, ctx, http.headers(), model, version, parts.startTimer());
    var _ = parts.read(ctx, http).whenComplete(call::received);
    return call.response();
  }

  /** A file must first become a request. Any other body passes as it is. */
  private HttpResponse serveByServer(
      ServiceRequestContext ctx, HttpRequest http, String model, String version) {
    RequestHeaders headers = http.headers();
    PortTimer timer = parts.startTimer();
    return HttpResponse.of(
        parts
            .read(ctx, http)
            .handle((body, failure) -> {
              if (body != null
                  && !headers.contains(JSON_BYTES)
                  && MediaBody.is(headers, body.bytes())) {
                InferCall call = new InferCall(parts, ctx, headers, model, version, timer);
                call.received(body, null);
                return call.response();
              }
              TensorServerCall inference = new TensorServerCall(parts, ctx, headers, model, timer);
              HttpResponse response = inference.response();
              inference.received(body, failure);
              return response;
            }));
  }
}
