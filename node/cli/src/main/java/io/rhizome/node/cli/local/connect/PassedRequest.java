// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Status;
import io.rhizome.client.entry.EntryDriver;
import io.rhizome.client.entry.Repeatability;
import io.rhizome.client.entry.RoamingRequest;
import io.rhizome.client.entry.RoamingRequest.Verdict;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.EventSplitter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Passes a local client's request to an entry, and the answer back at that client's pace. A stream
 * of text passes through a {@link KeptResponse}, as at a node, so that the next entry can continue
 * it. The lock of this object guards that.
 */
final class PassedRequest implements RoamingRequest.Exchange<EntryConnection> {
  /** The response header that names the entry. */
  private static final String ENTRY = "rhizome-entry";

  /** An answer of up to this length is held until it is whole, so another entry can replace it. */
  private static final int MAX_HELD_BYTES = 64 * 1024;

  /** The headers of the local hop. Clients send placeholders for keys, which must not arrive. */
  private static final List<String> DROPPED =
      List.of(
          ":authority",
          ":scheme",
          "host",
          "connection",
          "keep-alive",
          "upgrade",
          "expect",
          "transfer-encoding",
          "origin",
          "cookie",
          "authorization",
          "proxy-authorization",
          "x-api-key");

  /** Calls whose body has no bound, or waits for the answer. */
  private static final Pattern UPLOAD =
      Pattern.compile(
          "/v1/jobs/?|/[\\w.]+/(ModelStreamInfer|SubmitJob|PushModel|RelayCommand|ServerReflectionInfo)");

  private final ServiceRequestContext ctx;
  private final HttpRequest request;
  private final byte @Nullable [] body;
  private final boolean grpc;
  private final long startedNanos = System.nanoTime();
  private final CompletableFuture<HttpResponse> response = new CompletableFuture<>();
  private final HttpResponseWriter answer = HttpResponse.streaming();

  /** Null unless the request is a chat or a completion whose body is at hand. */
  private final @Nullable KeptResponse kept;

  /** The request for the rest of the answer, once an entry was lost during it. */
  private volatile @Nullable EngineRequest rest;

  private int continuations;

  /** The trailers of a kept answer, which must follow the events that were held back. */
  private @Nullable HttpObject trailers;

  /** The attempt whose bytes go to the client. A lost one may still deliver some. */
  private @Nullable Relay answering;

  private PassedRequest(
      InFlightBytes keptBytes,
      ServiceRequestContext ctx,
      HttpRequest request,
      byte @Nullable [] body) {
    this.ctx = ctx;
    this.request = request;
    this.body = body;
    this.grpc = LocalErrors.isGrpc(ctx);
    this.kept =
        body == null || request.headers().contains(HttpHeaderNames.CONTENT_ENCODING)
            ? null
            : KeptResponse.of(new EngineRequest("POST", ctx.path(), Map.of(), body), keptBytes);
  }

  static boolean isUpload(ServiceRequestContext ctx) {
    return ctx.method() == HttpMethod.POST && UPLOAD.matcher(ctx.path()).matches();
  }

  /**
   * Sends a request and returns its response.
   *
   * @param body the whole body; null to read it from {@code request}, which works only once
   */
  static HttpResponse send(
      EntryDriver<EntryConnection> entries,
      InFlightBytes keptBytes,
      ServiceRequestContext ctx,
      HttpRequest request,
      byte @Nullable [] body) {
    PassedRequest passed = new PassedRequest(keptBytes, ctx, request, body);
    Runnable cancel = RoamingRequest.start(entries, passed);
    var _ = ctx.log().whenComplete().thenRun(cancel).thenRun(passed::forget);
    return HttpResponse.of(passed.response);
  }

  private synchronized void forget() {
    answering = null;
    if (kept != null) {
      kept.close();
    }
  }

  @Override
  public synchronized boolean continueAnswer() {
    if (kept == null
        || answering == null
        || kept.hasOwnEnd()
        || continuations == RouteLimits.MAX_CONTINUATIONS
        || kept.obstacle().isPresent()) {
      return false;
    }
    continuations++;
    answering = null;
    rest = kept.next();
    return true;
  }

  @Override
  public void send(EntryConnection connection, RoamingRequest<EntryConnection>.Attempt attempt) {
    RequestHeadersBuilder headers = request.headers().toBuilder();
    DROPPED.forEach(headers::remove);
    if (kept != null) {
      headers.set(KeptResponse.WANTS_NOTE, "true");
    }
    EngineRequest continued = rest;
    if (continued != null) {
      headers.path(continued.path()).contentLength(continued.body().length);
    }
    byte[] bytes = continued == null ? body : continued.body();
    // Armeria may never resume reading a body that is consumed on another event loop.
    HttpRequest sent =
        bytes == null
            ? request.subscribeOn(ctx.eventLoop().withoutContext()).withHeaders(headers)
            : HttpRequest.of(headers.build(), HttpData.wrap(bytes));
    CompletableFuture<HttpResponse> started = new CompletableFuture<>();
    attempt.cancelWith(() -> {
      var _ = started.thenAccept(HttpResponse::abort);
    });
    // Armeria forbids a call within the context of another request, in which this may run.
    ctx.eventLoop()
        .withoutContext()
        .execute(() -> {
          try {
            long sentNanos = System.nanoTime();
            HttpResponse upstream = connection.send(sent, grpc);
            upstream.subscribe(new Relay(attempt, sentNanos), ctx.eventLoop().withoutContext());
            started.complete(upstream);
          } catch (RuntimeException e) {
            attempt.onBroken(e.toString());
          }
        });
  }

  @Override
  public boolean isBuffered() {
    return body != null;
  }

  @Override
  public boolean isRepeatable(List<String> unrepeatableModels) {
    RequestHeaders headers = request.headers();
    if (headers.method() != HttpMethod.POST || Repeatability.isHarmless(ctx.path())) {
      return true;
    }
    boolean packed =
        !headers
            .get(grpc ? "grpc-encoding" : HttpHeaderNames.CONTENT_ENCODING, "identity")
            .equals("identity");
    if (body == null || packed) {
      // The body cannot be searched, so only the path can show that repeating it is safe.
      return unrepeatableModels.isEmpty()
          && Repeatability.isRepeatable(ctx.path(), new byte[0], List.of());
    }
    return Repeatability.isRepeatable(ctx.path(), body, unrepeatableModels);
  }

  @Override
  public void fail(RoamingRequest.Failure failure, String message) {
    ServingError error =
        new ServingError(
            failure == RoamingRequest.Failure.MAY_HAVE_RUN
                ? ErrorCode.MAY_HAVE_RUN
                : ErrorCode.UNAVAILABLE,
            message);
    if (!response.isDone()) {
      response.complete(LocalErrors.response(ctx, error));
    } else if (grpc && answer.tryWrite(LocalErrors.grpcTrailers(error))) {
      answer.close();
    } else if (kept != null) {
      endKept(kept, message);
    } else {
      // The connection is closed without the body's end, so the client sees a broken answer.
      answer.close(new IOException(message));
    }
  }

  /** Ends an answer with what was held back. It is whole if its own end has come. */
  private synchronized void endKept(KeptResponse text, @Nullable String whyBroken) {
    answering = null;
    if (whyBroken != null && !text.hasOwnEnd()) {
      answer.close(new IOException(whyBroken));
      return;
    }
    byte[] remainder = text.remainder();
    if (remainder.length == 0 || answer.tryWrite(HttpData.wrap(remainder))) {
      if (trailers != null) {
        var _ = answer.tryWrite(trailers);
      }
      answer.close();
    }
  }

  private Verdict verdict(ResponseHeaders headers) {
    int status = headers.status().code();
    int grpcStatus = headers.getInt(LocalErrors.GRPC_STATUS, 0);
    if (status == 503 || grpcStatus == Status.Code.UNAVAILABLE.value()) {
      return Verdict.UNAVAILABLE;
    }
    if (status == 429) {
      return Verdict.BUSY;
    }
    boolean unknown = status == 404 || grpcStatus == Status.Code.NOT_FOUND.value();
    return unknown && Repeatability.isAboutAJob(ctx.path()) ? Verdict.UNKNOWN_JOB : Verdict.FINAL;
  }

  /** Passes one attempt's response on, one piece at a time. */
  private final class Relay implements Subscriber<HttpObject> {
    private final RoamingRequest<EntryConnection>.Attempt attempt;
    private final CompletableFuture<Void> delivered = new CompletableFuture<>();
    private final List<HttpObject> heldBody = new ArrayList<>();
    private final long sentNanos;
    private @Nullable ResponseHeaders heldHeaders;
    private @Nullable Subscription subscription;

    Relay(RoamingRequest<EntryConnection>.Attempt attempt, long sentNanos) {
      this.sentNanos = sentNanos;
      this.attempt = attempt;
    }

    @Override
    public void onSubscribe(Subscription given) {
      subscription = given;
      given.request(1);
    }

    @Override
    public void onNext(HttpObject piece) {
      if (!(piece instanceof ResponseHeaders headers)) {
        attempt.onProgress();
        if (heldHeaders == null) {
          passBody(piece);
        } else {
          heldBody.add(piece);
          requestNext();
        }
      } else if (headers.status().isInformational()) {
        requestNext();
      } else if (isBuffered() && isShort(headers)) {
        heldHeaders = headers;
        attempt.onProgress();
        requestNext();
      } else {
        offer(headers);
      }
    }

    private static boolean isShort(ResponseHeaders headers) {
      return headers.contentLength() > 0 && headers.contentLength() <= MAX_HELD_BYTES;
    }

    private void offer(ResponseHeaders headers) {
      attempt.onAnswer(verdict(headers), () -> begin(headers));
    }

    private void begin(ResponseHeaders headers) {
      Map<String, String> named = new HashMap<>();
      headers.forEach((name, value) -> named.put(name.toString(), value));
      synchronized (PassedRequest.this) {
        if (kept == null || rest == null) {
          answering = this;
          if (kept != null) {
            var _ = kept.begin(headers.status().code(), named);
          }
          response.complete(answer);
          pass(withOwnTime(headers).set(ENTRY, attempt.entry().toString()).build());
        } else if (EventSplitter.isStream(headers.status().code(), named)) {
          answering = this;
          kept.resume();
          requestNext();
        } else {
          fail(RoamingRequest.Failure.UNAVAILABLE, "no other entry continues the answer");
        }
      }
      heldBody.forEach(this::passBody);
      delivered.complete(null);
    }

    /** Counts the way to the entry as network time, and the search for an entry as queue time. */
    private ResponseHeadersBuilder withOwnTime(ResponseHeaders headers) {
      ResponseHeadersBuilder head = headers.toBuilder();
      RequestTiming atEntry = RequestTiming.parse(headers.get(RequestTiming.HEADER));
      if (atEntry != null) {
        long now = System.nanoTime();
        head.set(
            RequestTiming.HEADER,
            atEntry
                .withRestAsNetwork(now - sentNanos)
                .withRestAsQueue(now - startedNanos)
                .header());
      }
      return head;
    }

    private void passBody(HttpObject piece) {
      synchronized (PassedRequest.this) {
        if (kept == null) {
          pass(piece);
        } else if (!(piece instanceof HttpData data)) {
          trailers = piece;
          requestNext();
        } else if (this.equals(answering)) {
          byte[] events = kept.pass(data.array());
          if (events.length == 0) {
            requestNext();
          } else {
            pass(HttpData.wrap(events));
          }
        }
      }
    }

    private void pass(HttpObject piece) {
      if (answer.tryWrite(piece)) {
        var _ = answer.whenConsumed().thenRun(this::requestNext);
      }
    }

    private void requestNext() {
      Objects.requireNonNull(subscription).request(1);
    }

    @Override
    public void onError(Throwable failure) {
      Throwable cause = Exceptions.peel(failure);
      if (cause instanceof UnprocessedRequestException unsent) {
        attempt.onUnsent(String.valueOf(unsent.getCause()));
      } else {
        attempt.onBroken("the connection broke");
      }
    }

    @Override
    public void onComplete() {
      if (heldHeaders != null) {
        offer(heldHeaders);
      }
      var _ =
          delivered.thenRun(() -> {
            attempt.onComplete();
            end();
          });
    }

    private void end() {
      synchronized (PassedRequest.this) {
        if (kept == null) {
          answer.close();
        } else if (this.equals(answering)) {
          endKept(kept, kept.breakAtEnd().map(ServingError::message).orElse(null));
        }
      }
    }
  }
}
