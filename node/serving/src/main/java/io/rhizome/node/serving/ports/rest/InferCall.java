// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.InferResponseWriter;
import io.rhizome.node.serving.api.json.OutputForms;
import io.rhizome.node.serving.api.json.PredictionsWriter;
import io.rhizome.node.serving.ingress.IngressBody;
import io.rhizome.node.serving.ingress.TensorBody;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state of one inference request on the HTTP port. */
final class InferCall implements ResponseListener.Unary {

  private final InferEndpoint.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final RequestHeaders headers;
  private final String model;
  private final String version;
  private final PortTimer timer;

  /** True for KServe's first protocol, with instances and predictions. */
  private final boolean predicts;

  private final CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
  private final DeferredCall call = new DeferredCall();
  private Supplier<OutputForms> forms = () -> new OutputForms(false, new TreeMap<>());
  private RequestTiming served = RequestTiming.ZERO;

  InferCall(
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers,
      String model,
      String version,
      PortTimer timer) {
    this.parts = parts;
    this.ctx = ctx;
    this.headers = headers;
    this.model = model;
    this.version = version;
    this.timer = timer;
    this.predicts = predicts(ctx);
  }

  /** Returns whether a request is one of KServe's first protocol. */
  static boolean predicts(ServiceRequestContext ctx) {
    return ctx.path().endsWith(":predict");
  }

  /** Returns the response. A client that leaves cancels the request. */
  HttpResponse response() {
    return DisconnectWatcher.cancelling(answer, call);
  }

  /** Handles the complete body, or the failure to receive it. */
  void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
    timer.onBodyReceived();
    if (body == null) {
      onFailed(parts.refuseBody(ctx, Objects.requireNonNull(failure)));
      return;
    }
    try {
      TensorBody tensors = toTensors(body);
      // From here on, the request's own deadline applies.
      ctx.clearRequestTimeout();
      call.set(parts.ingress().serve(parts.sender(RestGuard.credentials(ctx), ctx), tensors, this));
    } catch (MalformedException e) {
      body.release();
      onFailed(parts.refuseBody(ctx, e));
    }
  }

  private TensorBody toTensors(BodyReader.Body body) throws MalformedException {
    if (predicts) {
      BodyUnpacker.requireKnown(headers);
      return new InstancesBody(
          new IngressBody.Name(model, RequestHead.parseVersion(version)), body, parts.body());
    }
    HttpTensorBody tensors = new HttpTensorBody(headers, body, model, version, parts.body());
    forms = tensors::outputForms;
    return tensors;
  }

  @Override
  public void onResponse(Response response) {
    served = response.timing();
    try (response) {
      if (!predicts && response.size() <= ParserThreads.SMALL_BYTES) {
        write(() -> small(response.tensors()));
      } else {
        answerLarge(response);
      }
    } catch (IOException | RefusedException | RuntimeException e) {
      onFailed(parts.errors().errorOf(e));
    }
  }

  private void answerLarge(Response response) throws IOException, RefusedException {
    PieceSender sender =
        new PieceSender(ctx, parts.threads().blocking(), parts.serving().inFlightBytes());
    boolean taken = false;
    try {
      RefusedException.reserveOrThrow(sender.hold(), response.size());
      ModelInferResponse message = response.tensors();
      parts.threads().blocking().execute(() -> write(() -> large(message, sender)));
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
      onFailed(new ServingError(ErrorCode.INVALID, String.valueOf(e.getMessage())));
    } catch (IOException e) {
      onFailed(Response.unreadable(e));
    } catch (RuntimeException e) {
      onFailed(parts.errors().errorOf(e));
    }
  }

  private HttpResponse small(ModelInferResponse message) throws IOException, MalformedException {
    InferResponseWriter.Body body = InferResponseWriter.write(message, forms.get());
    ResponseHeaders head = head(message, body.binary() ? body.jsonBytes() : -1).build();
    return HttpResponse.of(head, HttpData.wrap(body.bytes()));
  }

  private HttpResponse large(ModelInferResponse message, PieceSender sender)
      throws IOException, MalformedException {
    boolean sent = false;
    try {
      HttpResponse response =
          predicts
              ? sender.send(head(message, -1).build(), new PredictionsWriter(message)::next)
              : inPieces(message, sender);
      sent = true;
      return response;
    } finally {
      if (!sent) {
        sender.hold().release();
      }
    }
  }

  private HttpResponse inPieces(ModelInferResponse message, PieceSender sender)
      throws IOException, MalformedException {
    InferResponseWriter body = new InferResponseWriter(message, forms.get());
    List<ByteString> binaries = forms.get().binaries(message);
    long jsonBytes = binaries.isEmpty() ? -1 : InferResponseWriter.jsonBytes(message, forms.get());
    ResponseHeadersBuilder head = head(message, jsonBytes);
    if (!binaries.isEmpty()) {
      head.contentLength(jsonBytes + binaries.stream().mapToLong(ByteString::size).sum());
    }
    return sender.send(head.build(), body::next);
  }

  /** Builds the response headers. {@code jsonBytes} is negative without binary tensors. */
  private ResponseHeadersBuilder head(ModelInferResponse message, long jsonBytes) {
    ResponseHeadersBuilder head = ResponseHeaders.builder(HttpStatus.OK);
    AnsweringModel.of(message).forEachHeader(head::add);
    Truncation.addHeader(message, head::add);
    head.add(HttpHeaderNames.SERVER_TIMING, timer.header(served));
    parts.access().policyAge().ifPresent(age -> head.add(InferEndpoint.POLICY_AGE, age));
    return jsonBytes < 0
        ? head.contentType(MediaType.JSON)
        : head.contentType(MediaType.OCTET_STREAM).addLong(InferEndpoint.JSON_BYTES, jsonBytes);
  }

  @Override
  public void onFailed(ServingError error) {
    answer.complete(RestErrors.respond(error));
  }
}
