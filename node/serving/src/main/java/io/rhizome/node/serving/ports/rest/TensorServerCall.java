// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.ingress.StreamBody;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An inference request for a model of an engine that speaks the Open Inference Protocol, such as
 * Triton. Its bytes pass as they are, in both directions.
 */
final class TensorServerCall implements ResponseListener {

  private static final Set<String> PASSED =
      Set.of("content-type", "accept", InferEndpoint.JSON_BYTES.toString(), SERVED_BY, PATH);

  private final InferEndpoint.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final RequestHeaders headers;
  private final String model;
  private final PortTimer timer;
  private final CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
  private final HttpResponseWriter out = HttpResponse.streaming();
  private final DeferredCall call = new DeferredCall();

  TensorServerCall(
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers,
      String model,
      PortTimer timer) {
    this.parts = parts;
    this.ctx = ctx;
    this.headers = headers;
    this.model = model;
    this.timer = timer;
  }

  /** The answer, which begins when the engine's does. */
  HttpResponse response() {
    HttpResponse response = HttpResponse.of(answer);
    // A client may leave before the answer begins.
    var _ = response.whenComplete().whenComplete((done, failure) -> out.abort());
    return response;
  }

  /** Starts the request once its body is read, or fails it. */
  void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
    timer.onBodyReceived();
    if (body == null) {
      onFailed(parts.refuseBody(ctx, Objects.requireNonNull(failure)));
      return;
    }
    ctx.clearRequestTimeout();
    var _ = out.whenComplete().whenComplete((done, error) -> call.cancel());
    call.request(1);
    call.set(
        parts
            .ingress()
            .serve(parts.sender(RestGuard.credentials(ctx), ctx), new UnchangedBody(body), this));
  }

  private final class UnchangedBody implements StreamBody {
    private final BodyReader.Body body;
    private final long timeoutMicros;

    UnchangedBody(BodyReader.Body body) {
      this.body = body;
      this.timeoutMicros =
          InferRequestReader.timeoutMicros(body.bytes(), ParserThreads.SMALL_BYTES);
    }

    @Override
    public boolean isLarge() {
      return body.isLarge();
    }

    @Override
    public Name name() {
      return new Name(model, 0);
    }

    @Override
    public boolean usesTokens() {
      return false;
    }

    @Override
    public EngineRequest message() {
      Map<String, String> passed = new HashMap<>();
      headers.forEach((name, value) -> passed.put(name.toString(), value));
      passed.keySet().retainAll(PASSED);
      return new EngineRequest(headers.method().name(), headers.path(), passed, body.bytes());
    }

    @Override
    public long timeoutNanos() {
      return Math.min(
          TimeUnit.MICROSECONDS.toNanos(Math.max(0, timeoutMicros)), Long.MAX_VALUE / 4);
    }

    @Override
    public void release() {
      body.release();
    }
  }

  @Override
  public void onHead(int status, Map<String, String> engineHeaders) {
    ResponseHeadersBuilder head = ResponseHeaders.builder(HttpStatus.valueOf(status));
    engineHeaders.forEach((name, value) -> {
      if (PASSED.contains(name)) {
        head.add(name, value);
      }
    });
    AnsweringModel.of(engineHeaders).forEachHeader(head::add);
    head.add(RequestTiming.HEADER, timer.header(RequestTiming.in(engineHeaders)));
    var _ = out.tryWrite(head.build());
    answer.complete(out);
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (out.tryWrite(HttpData.wrap(bytes))) {
      var _ = out.whenConsumed().thenRun(() -> call.request(1));
    }
  }

  @Override
  public void onCompleted() {
    out.close();
  }

  @Override
  public void onFailed(ServingError error) {
    // An abort ends the stream even if nobody reads it yet; a close would not.
    out.abort();
    ErrorResponse response = error.response();
    answer.complete(response == null ? RestErrors.respond(ctx, error) : asHttp(response));
  }

  private static HttpResponse asHttp(ErrorResponse response) {
    ResponseHeadersBuilder head = ResponseHeaders.builder(response.status());
    for (String name : List.of("content-type", "retry-after")) {
      Optional.ofNullable(response.headers().get(name)).ifPresent(value -> head.set(name, value));
    }
    return HttpResponse.of(head.build(), HttpData.wrap(response.body()));
  }
}
