// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.protobuf.ProtoUtils;
import io.rhizome.node.access.Access.Permit;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.api.RefusedException;
import io.rhizome.node.api.RequestHints;
import io.rhizome.node.api.json.InferBody;
import io.rhizome.node.api.json.InferRequestReader;
import io.rhizome.node.api.json.InferResponseWriter;
import io.rhizome.node.api.json.OutputForms;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.ErrorCode;
import io.rhizome.node.serving.InFlightBytes;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.node.serving.OtherVersions;
import io.rhizome.node.serving.PermittedReply;
import io.rhizome.node.serving.Reply;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.TraceContext;
import io.rhizome.node.text.Excerpt;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The state of one inference request on the HTTP port. */
final class InferCall implements Reply {
  private static final Marshaller<ModelInferResponse> RESPONSES =
      ProtoUtils.marshaller(ModelInferResponse.getDefaultInstance());
  private static final int MAX_JSON_ON_LOOP = 64 << 10;
  private static final long MAX_TIMEOUT_NANOS = TimeUnit.HOURS.toNanos(1);

  private final InferEndpoint.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final RequestHeaders headers;
  private final String model;
  private final String version;
  private final CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
  private OutputForms forms = new OutputForms(false, new TreeMap<>());
  private long arrivedNanos;
  private @Nullable Target target;
  private @Nullable Cancellable running;
  private boolean cancelled;

  InferCall(
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers,
      String model,
      String version) {
    this.parts = parts;
    this.ctx = ctx;
    this.headers = headers;
    this.model = model;
    this.version = version;
  }

  /** Returns the future response. */
  CompletableFuture<HttpResponse> answer() {
    return answer;
  }

  /** Reads a body. */
  private interface BodyParser {
    InferBody read() throws MalformedException, RefusedException;
  }

  /** Reads a body that does not describe the model's inputs. */
  private interface ModelBodyParser {
    InferBody read(ModelMetadataResponse model) throws MalformedException;
  }

  /** Handles the complete body, or the failure to receive it. */
  void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
    if (body == null) {
      fail(parts.errors().errorOfBody(Objects.requireNonNull(failure)));
      return;
    }
    arrivedNanos = System.nanoTime();
    try {
      BodyUnpacker.requireKnown(headers);
      if (MediaBody.is(headers, body.bytes())) {
        receivedMedia(body);
        return;
      }
      int jsonBytes = jsonBytes(body.bytes().length);
      if (jsonBytes == 0 && body.bytes().length > 0) {
        beginWithMetadata(
            body,
            parts.served().metadata(target()),
            model -> RawBody.read(model, body.bytes(), true));
        return;
      }
      BodyParser json =
          () -> InferRequestReader.read(body.bytes(), jsonBytes, parts.body().bytes(), body.hold());
      if (jsonBytes <= MAX_JSON_ON_LOOP) {
        begin(body, json);
      } else {
        parts.blocking().execute(() -> begin(body, json));
      }
    } catch (RejectedExecutionException e) {
      body.release();
      fail(new ServingError(ErrorCode.OVERLOADED, "too many large requests at once"));
    } catch (MalformedException | RefusedException e) {
      body.release();
      fail(parts.errors().errorOf(e));
    }
  }

  /** Reads an image or recording once the manifest provides the model's input name. */
  private void receivedMedia(BodyReader.Body body) throws MalformedException, RefusedException {
    Target first = target();
    OtherVersions others = others();
    CompletableFuture<ModelMetadataResponse> metadata =
        parts
            .served()
            .metadata(first)
            .thenCompose(
                newest ->
                    MediaBody.fits(newest)
                        ? CompletableFuture.completedFuture(newest)
                        : metadataForMedia(first, others.list().iterator(), newest));
    beginWithMetadata(body, metadata, model -> MediaBody.read(model, body.bytes()));
  }

  private void beginWithMetadata(
      BodyReader.Body body,
      CompletableFuture<ModelMetadataResponse> metadata,
      ModelBodyParser parser) {
    var unused =
        metadata.whenComplete(
            (model, failure) -> {
              if (failure != null) {
                body.release();
                fail(parts.errors().errorOf(failure));
              } else {
                begin(body, () -> parser.read(model));
              }
            });
  }

  /** Selects the first version that accepts media files; keeps {@code first} if none does. */
  private CompletableFuture<ModelMetadataResponse> metadataForMedia(
      Target first, Iterator<Long> others, ModelMetadataResponse metadata) {
    if (!others.hasNext()) {
      return CompletableFuture.completedFuture(metadata);
    }
    Target other = new Target(first.model(), others.next(), first.alias());
    return parts
        .served()
        .metadata(other)
        .thenCompose(
            found -> {
              if (!MediaBody.fits(found)) {
                return metadataForMedia(first, others, metadata);
              }
              target = other;
              return CompletableFuture.completedFuture(found);
            });
  }

  private int jsonBytes(int bodyBytes) throws MalformedException {
    String text = headers.get(InferEndpoint.JSON_BYTES);
    if (text == null) {
      return bodyBytes;
    }
    try {
      int bytes = Integer.parseInt(text.trim());
      if (bytes >= 0 && bytes <= bodyBytes) {
        return bytes;
      }
    } catch (NumberFormatException e) {
      throw new MalformedException(badLength(text, bodyBytes), e);
    }
    throw new MalformedException(badLength(text, bodyBytes));
  }

  private static String badLength(String text, int bodyBytes) {
    return "Inference-Header-Content-Length must be a number from 0 to the body's %d bytes, not %s"
        .formatted(bodyBytes, Excerpt.of(text));
  }

  private void begin(BodyReader.Body body, BodyParser parser) {
    InboundRequest inboundRequest;
    try {
      inboundRequest = inboundRequest(parser.read(), body.hold());
    } catch (MalformedException | RefusedException | RuntimeException e) {
      fail(parts.errors().errorOf(e));
      return;
    } finally {
      body.release();
    }
    Permit permit;
    try {
      permit = parts.access().admit(RestGuard.caller(ctx));
    } catch (AccessException e) {
      fail(ServingError.of(e));
      return;
    }
    // From here on, RequestExecution accounts for the message and enforces the deadline.
    ctx.clearRequestTimeout();
    setRunning(parts.serving().serve(inboundRequest, new PermittedReply(this, permit)));
  }

  private InboundRequest inboundRequest(InferBody read, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    forms = read.outputs();
    int maxBytes = parts.body().bytes();
    Target target = target();
    ModelInferRequest named =
        read.request()
            .setModelName(target.model())
            .setModelVersion(target.version() == 0 ? "" : Long.toString(target.version()))
            .build();
    if (named.getSerializedSize() > maxBytes) {
      throw RefusedException.tooLarge(
          "the request has more than %d bytes (%s)".formatted(maxBytes, parts.body().by()));
    }
    RefusedException.reserveOrThrow(hold, named.getSerializedSize());
    byte[] message = named.toByteArray();
    Request request =
        RequestHints.of(headers.get(RequestHints.CLASS), headers.get(RequestHints.AFFINITY))
            .request(target, message.length, RestGuard.caller(ctx));
    long deadline = arrivedNanos + budgetNanos(read.timeoutMicros());
    TraceContext caller =
        parts.serving().caller(headers.get(TraceContext.PARENT), headers.get(TraceContext.STATE));
    return new InboundRequest(message, request, deadline, parts.loops().timers(), caller, others());
  }

  private OtherVersions others() throws MalformedException, RefusedException {
    return parts.served().names().others(model, RequestHead.parseVersion(version), target());
  }

  /** Resolves the requested name to a version, once for each request. */
  private Target target() throws MalformedException, RefusedException {
    Target decided = target;
    if (decided == null) {
      decided =
          parts
              .served()
              .names()
              .resolve(model, RequestHead.parseVersion(version), ThreadLocalRandom.current())
              .orElseThrow(
                  () ->
                      new RefusedException(
                          ErrorCode.UNKNOWN_MODEL,
                          "policy does not give the name '%s' to version %s"
                              .formatted(model, version)));
      target = decided;
    }
    return decided;
  }

  private long budgetNanos(long timeoutMicros) {
    return timeoutMicros == 0
        ? parts.defaultTimeoutNanos()
        : Math.min(TimeUnit.MICROSECONDS.toNanos(timeoutMicros), MAX_TIMEOUT_NANOS);
  }

  private synchronized void setRunning(Cancellable started) {
    running = started;
    if (cancelled) {
      started.cancel();
    }
  }

  /** Cancels the request because the client disconnected. */
  synchronized void cancel() {
    cancelled = true;
    if (running != null) {
      running.cancel();
    }
  }

  @Override
  public void answer(InputStream response) {
    try (response) {
      if (response.available() <= MAX_JSON_ON_LOOP) {
        write(() -> small(RESPONSES.parse(response)));
      } else {
        answerLarge(response);
      }
    } catch (IOException | RefusedException | RuntimeException e) {
      fail(parts.errors().errorOf(e));
    }
  }

  private void answerLarge(InputStream response) throws IOException, RefusedException {
    PieceSender sender = new PieceSender(ctx, parts.blocking(), parts.serving().inFlightBytes());
    boolean taken = false;
    try {
      RefusedException.reserveOrThrow(sender.hold(), response.available());
      ModelInferResponse message = RESPONSES.parse(response);
      parts.blocking().execute(() -> write(() -> large(message, sender)));
      taken = true;
    } catch (RejectedExecutionException e) {
      throw new RefusedException(ErrorCode.OVERLOADED, "too many large answers at once");
    } finally {
      if (!taken) {
        sender.hold().release();
      }
    }
  }

  /** Writes an answer in one of its forms. */
  private interface ResponseEncoder {
    HttpResponse write() throws IOException, MalformedException;
  }

  private void write(ResponseEncoder encoder) {
    try {
      answer.complete(encoder.write());
    } catch (MalformedException e) {
      fail(new ServingError(ErrorCode.INVALID, String.valueOf(e.getMessage())));
    } catch (IOException e) {
      fail(new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
    } catch (RuntimeException e) {
      fail(parts.errors().errorOf(e));
    }
  }

  private HttpResponse small(ModelInferResponse message) throws IOException, MalformedException {
    InferResponseWriter.Body body = InferResponseWriter.write(message, forms);
    ResponseHeaders head = head(body.binary() ? body.jsonBytes() : -1).build();
    return HttpResponse.of(head, HttpData.wrap(body.bytes()));
  }

  private HttpResponse large(ModelInferResponse message, PieceSender sender)
      throws IOException, MalformedException {
    boolean sent = false;
    try {
      InferResponseWriter body = new InferResponseWriter(message, forms);
      List<ByteString> binaries = forms.binaries(message);
      long jsonBytes = binaries.isEmpty() ? -1 : InferResponseWriter.jsonBytes(message, forms);
      ResponseHeadersBuilder head = head(jsonBytes);
      if (!binaries.isEmpty()) {
        head.contentLength(jsonBytes + binaries.stream().mapToLong(ByteString::size).sum());
      }
      HttpResponse response = sender.send(head.build(), body::next);
      sent = true;
      return response;
    } finally {
      if (!sent) {
        sender.hold().release();
      }
    }
  }

  /** Builds the response headers. {@code jsonBytes} is negative without binary tensors. */
  private ResponseHeadersBuilder head(long jsonBytes) {
    ResponseHeadersBuilder head = ResponseHeaders.builder(HttpStatus.OK);
    parts.access().policyAge().ifPresent(age -> head.add(InferEndpoint.POLICY_AGE, age));
    return jsonBytes < 0
        ? head.contentType(MediaType.JSON)
        : head.contentType(MediaType.OCTET_STREAM).addLong(InferEndpoint.JSON_BYTES, jsonBytes);
  }

  @Override
  public void fail(ServingError error) {
    answer.complete(RestErrors.respond(error));
  }
}
