// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.api.openai.ApiRoute;
import io.rhizome.node.serving.api.openai.ResponseRelay;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.api.openai.TeiRequest;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.engine.ShowRequest;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.ingress.StreamBody;
import io.rhizome.node.serving.ports.rest.connection.ResponseWriter;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A request in the API of an engine. It reads the client's body, and gives the response its head.
 * Chunks go straight to the {@link ResponseRelay}.
 */
final class LanguageModelCall extends ForwardingListener {
  /** Proxies close connections on which nothing came for a minute, some after half of that. */
  private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The headers that are forwarded between clients and engines, besides four families. */
  private static final Set<String> PASSED =
      Set.of("content-type", "accept", "retry-after", "request-id", "x-request-id");

  /** The headers by which an entry node instructs a holder. No client may set them. */
  private static final Set<String> BETWEEN_NODES =
      Set.of(EngineRequest.INSIST, EngineRequest.MAX_WAIT, NameWeights.HEADER);

  private final EngineEndpoint endpoint;
  private final InferEndpoint.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final RequestHeaders headers;
  private final String path;

  private final HttpResponseWriter out;
  private final ResponseRelay relay;
  private final DeferredCall call;
  private final Timers timers;
  private final PortTimer portTimer;
  private volatile Cancellable timer = () -> {};

  /** Null unless the request is one of TEI, and its body is still needed. */
  private volatile @Nullable TeiCall tei;

  /** The status of a text that is too long. TEI has its own. */
  private volatile HttpStatus tooLongStatus = HttpStatus.BAD_REQUEST;

  /** The mesh's spelling of the model; empty until the body is parsed, maybe on another thread. */
  private volatile String model = "";

  /** The model's name as the client wrote it. */
  private volatile String askedName = "";

  private LanguageModelCall(
      EngineEndpoint endpoint,
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers,
      HttpResponseWriter out,
      ResponseRelay relay,
      DeferredCall call) {
    super(relay);
    this.endpoint = endpoint;
    this.parts = parts;
    this.ctx = ctx;
    this.headers = headers;
    this.path = enginePath(ctx);
    this.out = out;
    this.relay = relay;
    this.call = call;
    this.timers = parts.threads().loops().timers();
    this.portTimer = parts.startTimer();
  }

  /** Creates the call of a request whose body is still to come. */
  static LanguageModelCall of(
      EngineEndpoint endpoint,
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers) {
    HttpResponseWriter out = HttpResponse.streaming();
    DeferredCall call = new DeferredCall();
    ResponseWriter writer =
        new ResponseWriter(
            out,
            ctx.log().partial().channel(),
            call,
            (status, fields) -> head(parts, status, fields).build());
    boolean ofTei = TeiRequest.embedsAt(EngineEndpoint.path(ctx));
    ApiRoute route = ApiRoute.of(ofTei ? TeiRequest.EMBED : enginePath(ctx));
    ResponseRelay relay =
        new ResponseRelay(route, headers.contains(KeptResponse.WANTS_NOTE), writer);
    LanguageModelCall created =
        new LanguageModelCall(endpoint, parts, ctx, headers, out, relay, call);
    var _ = out.whenComplete().whenComplete((done, failure) -> created.close());
    return created;
  }

  /** Returns the path at which engines take a request. */
  private static String enginePath(ServiceRequestContext ctx) {
    String asked = EngineEndpoint.path(ctx);
    if (TaskRoute.OTHER_RERANK_PATHS.contains(asked)) {
      return TaskRoute.RERANK.path();
    }
    if (TeiRequest.embedsAt(asked)) {
      return TaskRoute.EMBEDDINGS.path();
    }
    // llama.cpp has chats at both paths, other engines only at the longer one.
    return asked.equals("/chat/completions") ? "/v1/chat/completions" : asked;
  }

  /** The response, which begins when the engine's does. */
  HttpResponse response() {
    return out;
  }

  /** Makes this a call of TEI's API. Must come before {@link #received}. */
  void translate(TeiCall request) {
    tei = request;
    tooLongStatus = HttpStatus.UNPROCESSABLE_ENTITY;
    relay.setRoute(ApiRoute.of(TeiRequest.EMBED));
  }

  /** Answers with a document of this node, in place of {@link #received}. */
  void respond(JsonNode document) {
    relay.onHead(HttpStatus.OK.code(), Map.of("content-type", "application/json; charset=utf-8"));
    relay.onChunk(document.toString().getBytes(StandardCharsets.UTF_8));
    relay.onCompleted();
  }

  /** Starts the request once its body is read, or fails it. */
  void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
    portTimer.onBodyReceived();
    if (body == null) {
      relay.onFailed(parts.refuseBody(ctx, Objects.requireNonNull(failure)));
      return;
    }
    if (!out.isOpen()) {
      body.release();
      return;
    }
    // A stream has no total time limit, only the idle timeout of the serving layer.
    ctx.clearRequestTimeout();
    TeiCall translated = tei;
    ResponseListener listener =
        translated == null ? this : new TeiTranslation(translated.request().newAnswer(), this);
    Sender sender = parts.sender(RestGuard.credentials(ctx), ctx);
    call.set(parts.ingress().serve(sender, new LanguageBody(body), listener));
  }

  /** A body that names its model, as JSON or as a form. */
  private final class LanguageBody implements StreamBody {
    private final BodyReader.Body body;
    private final Map<String, String> passed = passed(headers);
    private @Nullable RequestBody fields;
    private byte[] bytes;
    private volatile boolean streamed;

    LanguageBody(BodyReader.Body body) {
      this.body = body;
      this.bytes = body.bytes();
    }

    @Override
    public boolean isLarge() {
      return body.isLarge();
    }

    @Override
    public boolean isStreamed() {
      return streamed;
    }

    @Override
    public Name name() throws MalformedException {
      if (path.startsWith("/v1/") && !EnginePaths.isOpenAi(path)) {
        throw new MalformedException("engines get no requests for " + Excerpt.of(path));
      }
      ResponseOrigin origin = ResponseOrigin.inPath(path).orElse(null);
      if (origin != null) {
        // The id says all, and a body could name another model.
        bytes = new byte[0];
        return new Name(endpoint.spelling(origin.model()), 0);
      }
      TeiCall translated = tei;
      if (translated != null) {
        bytes = translated.request().translate(translated.model());
        passed.put("content-type", "application/json");
      }
      if (path.equals("/api/show")) {
        bytes = ShowRequest.withModel(bytes);
      }
      fields = RequestBody.read(passed, bytes);
      // curl -d announces a form. vLLM and SGLang refuse that, and any other type but JSON's.
      if (fields instanceof JsonRequestBody) {
        passed.put("content-type", "application/json");
      }
      String asked =
          fields
              .model()
              .filter(name -> !name.isBlank())
              .orElseThrow(() ->
                  new MalformedException(
                      "field 'model' is missing or empty; GET /v1/models lists the models"));
      askedName = asked;
      model = endpoint.spelling(asked);
      return new Name(model, 0);
    }

    @Override
    public EngineRequest message() throws RefusedException, MalformedException {
      KeptResponse.checkHeader(passed.get(KeptResponse.HEADER));
      ApiRoute route = ApiRoute.of(path);
      streamed = fields != null && fields.isStreamed(route.streamedByDefault());

      if (streamed
          && route.offersUsage()
          && fields instanceof JsonRequestBody json
          && !json.wantsUsage()) {
        RefusedException.reserveOrThrow(body.hold(), bytes.length);
        bytes = json.withUsage();
        relay.dropUsage();
      }
      if (streamed) {
        keepAlive();
      }
      return new EngineRequest(
          headers.method().name(),
          ctx.query() == null || tei != null ? path : path + "?" + ctx.query(),
          passed,
          bytes);
    }

    @Override
    public void release() {
      tei = null;
      fields = null;
      bytes = new byte[0];
      body.release();
    }
  }

  /** Returns the headers of a client that go with its request. */
  static Map<String, String> passed(RequestHeaders headers) {
    Map<String, String> passed = new HashMap<>();
    headers.forEach((name, value) -> {
      if (isPassed(name.toString())) {
        passed.putIfAbsent(name.toString(), value);
      }
    });
    passed.keySet().removeAll(BETWEEN_NODES);
    return passed;
  }

  private static boolean isPassed(String header) {
    return PASSED.contains(header)
        || header.startsWith("openai-")
        || header.startsWith("anthropic-")
        || header.startsWith("x-ratelimit-")
        || (header.startsWith("rhizome-") && !header.equals(ResponseListener.VECTORS));
  }

  /** Sends keep-alive lines while the response waits for an engine. */
  private void keepAlive() {
    timer =
        timers.schedule(
            () -> {
              if (out.isOpen()) {
                relay.keepAlive();
                keepAlive();
              }
            },
            KEEP_ALIVE_NANOS);
  }

  @Override
  public void onHead(int status, Map<String, String> engineHeaders) {
    relay.onHead(
        status,
        forClient(engineHeaders, RequestTiming.parse(engineHeaders.get(RequestTiming.HEADER))));
  }

  private Map<String, String> forClient(Map<String, String> given, @Nullable RequestTiming served) {
    Map<String, String> passed = new HashMap<>();
    given.forEach((name, value) -> {
      if (isPassed(name)) {
        passed.put(name, value);
      }
    });
    if (served != null) {
      passed.put(RequestTiming.HEADER, portTimer.header(served));
    }
    return passed;
  }

  private static ResponseHeadersBuilder head(
      InferEndpoint.Dependencies parts, int status, Map<String, String> fields) {
    ResponseHeadersBuilder head = ResponseHeaders.builder(status);
    fields.forEach(head::add);
    parts.access().policyAge().ifPresent(age -> head.add(InferEndpoint.POLICY_AGE, age));
    return head;
  }

  /** Sends the response of a model in a node. */
  @Override
  public void onResponse(Response response) {
    ResponseHeadersBuilder head =
        head(parts, HttpStatus.OK.code(), forClient(response.headers(), response.timing()));
    try {
      if (response.size() <= ParserThreads.SMALL_BYTES) {
        sendAtOnce(head, response.bytes());
      } else {
        PieceSender sender =
            new PieceSender(ctx, parts.threads().blocking(), parts.serving().inFlightBytes(), out);
        RefusedException.reserveOrThrow(sender.hold(), response.size());
        relay.handOver(() -> sender.send(head.build(), response::nextPiece));
      }
    } catch (IOException e) {
      onFailed(Response.unreadable(e));
    } catch (RefusedException e) {
      onFailed(e.error());
    }
  }

  /** On the client's loop, the head and the body leave with one wake-up and one system call. */
  private void sendAtOnce(ResponseHeadersBuilder head, byte[] body) {
    Runnable write =
        () -> {
          if (out.tryWrite(head.contentLength(body.length).build())
              && out.tryWrite(HttpData.wrap(body))) {
            out.close();
          }
        };
    if (parts.threads().loops().isCurrentThread()) {
      relay.handOver(write);
    } else {
      var _ = timers.schedule(() -> relay.handOver(write), 0);
    }
  }

  @Override
  public void onFailed(ServingError error) {
    ErrorResponse response = error.response();
    int usual = response == null ? error.code().http() : response.status();
    int status = error.has(Reason.CONTEXT_EXCEEDED) ? tooLongStatus.code() : usual;
    if (response == null) {
      relay.onFailed(endpoint.withAdvice(error, ctx, model, askedName), status);
    } else {
      onHead(status, response.headers());
      relay.onChunk(response.body());
      relay.onCompleted();
    }
  }

  /** Releases the request after the response ended or the client disconnected. */
  private void close() {
    timer.cancel();
    call.cancel();
  }
}
