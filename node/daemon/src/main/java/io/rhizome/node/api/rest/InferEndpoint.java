// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AsciiString;
import io.rhizome.node.access.Access;
import io.rhizome.node.api.ServedModels;
import io.rhizome.node.api.TokenAccounts;
import io.rhizome.node.api.bridge.EngineBridge;
import io.rhizome.node.api.json.OpenInferenceJson;
import io.rhizome.node.api.json.SizeLimit;
import io.rhizome.node.runtime.EventLoops;
import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.node.serving.Serving;
import java.util.concurrent.Executor;

/**
 * Serves {@code POST /v2/models/{model}[/versions/{version}]/infer}. Converts the body to the
 * equivalent gRPC message and writes the response in the requested formats. An image body becomes
 * the model's only input.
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
   * @param access admits requests
   * @param served describes models
   * @param blocking parses and writes large JSON, which would stall the event loop
   * @param defaultTimeoutNanos the timeout for requests without a deadline
   * @param body the size limit of a body and of the encoded request
   */
  record Dependencies(
      Access access,
      Serving serving,
      ServedModels served,
      EventLoops loops,
      Executor blocking,
      RestErrors errors,
      long defaultTimeoutNanos,
      SizeLimit body) {
    EngineBridge bridge() {
      return new EngineBridge(
          new EngineBridge.Dependencies(
              serving,
              served,
              tokens(),
              loops::timers,
              blocking,
              defaultTimeoutNanos,
              body.bytes()));
    }

    TokenAccounts tokens() {
      return new TokenAccounts(access, serving.counters().tokens());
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

  /** Serves a request for that model; {@code version} is empty for the current one. */
  HttpResponse serve(ServiceRequestContext ctx, HttpRequest http, String model, String version) {
    // A version in the path is the engine's own, which an alias does not cover.
    Target target =
        version.isEmpty() ? parts.served().names().current(model, 0) : new Target(model, 0);
    if (parts.served().isOfEngine(target.model())) {
      EngineInference inference = new EngineInference(parts, ctx, http.headers(), target);
      var unusedBody =
          BodyReader.read(ctx, http, parts.serving().inFlightBytes(), parts.body())
              .whenComplete(inference::received);
      return inference.response();
    }
    InferCall call = new InferCall(parts, ctx, http.headers(), model, version);
    var unused =
        BodyReader.read(ctx, http, parts.serving().inFlightBytes(), parts.body())
            .whenComplete(call::received);
    HttpResponse response = HttpResponse.of(call.answer());
    var unusedEnd =
        response
            .whenComplete()
            .whenComplete(
                (done, failure) -> {
                  if (failure != null) {
                    call.cancel();
                  }
                });
    return response;
  }
}
