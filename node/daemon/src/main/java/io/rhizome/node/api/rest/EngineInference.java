// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.access.Access.Permit;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.api.RefusedException;
import io.rhizome.node.api.RequestHints;
import io.rhizome.node.api.json.InferRequestReader;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.engines.EngineRequest;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.StreamReply;
import io.rhizome.node.serving.TraceContext;
import io.rhizome.scheduler.Request;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An inference request for a model of an engine that speaks the Open Inference Protocol, such as
 * Triton. Its bytes pass as they are, in both directions.
 */
final class EngineInference implements StreamReply {
  /** Bounds the search for {@code parameters.timeout}, which runs on the event loop. */
  private static final int MAX_SCANNED_BYTES = 64 << 10;

  private static final Set<String> PASSED =
      Set.of("content-type", "accept", InferEndpoint.JSON_BYTES.toString(), SERVED_BY, PATH);

  private final InferEndpoint.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final RequestHeaders headers;
  private final Target target;
  private final CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
  private final HttpResponseWriter out = HttpResponse.streaming();
  private volatile EngineCall call = EngineCall.NONE;

  EngineInference(
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers,
      Target target) {
    this.parts = parts;
    this.ctx = ctx;
    this.headers = headers;
    this.target = target;
  }

  /** The answer, which begins when the engine's does. */
  HttpResponse response() {
    HttpResponse response = HttpResponse.of(answer);
    // A client may leave before the answer begins.
    var unused = response.whenComplete().whenComplete((done, failure) -> out.abort());
    return response;
  }

  /** Starts the request once its body is read, or fails it. */
  void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
    if (body == null) {
      fail(parts.errors().errorOfBody(Objects.requireNonNull(failure)));
      return;
    }
    try {
      start(body.bytes());
    } catch (MalformedException | RefusedException | AccessException e) {
      fail(parts.errors().errorOf(e));
    } finally {
      body.release();
    }
  }

  private void start(byte[] bytes) throws MalformedException, RefusedException, AccessException {
    Request request =
        RequestHints.of(headers.get(RequestHints.CLASS), headers.get(RequestHints.AFFINITY))
            .request(target, bytes.length, RestGuard.caller(ctx));
    Permit permit = parts.access().admit(RestGuard.caller(ctx));
    Map<String, String> passed = new HashMap<>();
    headers.forEach((name, value) -> passed.put(name.toString(), value));
    passed.keySet().retainAll(PASSED);
    ctx.clearRequestTimeout();
    EngineCall started =
        parts.serving().stream(
            new InboundStream(
                new EngineRequest(headers.method().name(), headers.path(), passed, bytes),
                request,
                System.nanoTime() + timeoutNanos(bytes),
                parts.loops().timers(),
                parts
                    .serving()
                    .caller(headers.get(TraceContext.PARENT), headers.get(TraceContext.STATE))),
            this);
    call = started;
    var unused =
        out.whenComplete()
            .whenComplete(
                (done, error) -> {
                  started.cancel();
                  permit.end();
                });
    started.request(1);
  }

  private long timeoutNanos(byte[] body) {
    long micros = InferRequestReader.timeoutMicros(body, MAX_SCANNED_BYTES);
    return micros > 0
        ? Math.min(TimeUnit.MICROSECONDS.toNanos(micros), Long.MAX_VALUE / 4)
        : parts.defaultTimeoutNanos();
  }

  @Override
  public void onHead(int status, Map<String, String> engineHeaders) {
    ResponseHeadersBuilder head = ResponseHeaders.builder(HttpStatus.valueOf(status));
    engineHeaders.forEach(
        (name, value) -> {
          if (PASSED.contains(name)) {
            head.add(name, value);
          }
        });
    var unused = out.tryWrite(head.build());
    answer.complete(out);
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (out.tryWrite(HttpData.wrap(bytes))) {
      var unused = out.whenConsumed().thenRun(() -> call.request(1));
    }
  }

  @Override
  public void onCompleted() {
    out.close();
  }

  @Override
  public void fail(ServingError error) {
    // An abort ends the stream even if nobody reads it yet; a close would not.
    out.abort();
    answer.complete(RestErrors.respond(ctx, error));
  }
}
