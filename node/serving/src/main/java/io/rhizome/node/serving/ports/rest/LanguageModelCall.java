// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.serving.api.continuation.KeptAnswer;
import io.rhizome.node.serving.api.openai.AnswerRelay;
import io.rhizome.node.serving.api.openai.ApiRoute;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.api.openai.TeiAnswer;
import io.rhizome.node.serving.api.openai.TeiRequest;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.engine.ShowRequest;
import io.rhizome.node.serving.engine.StreamHandle;
import io.rhizome.node.serving.ingress.StreamBody;
import io.rhizome.node.serving.ports.rest.connection.AnswerWriter;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request for an engine, and the answer on its way to the client. All state is touched in its
 * {@link SerialContext} only.
 */
final class LanguageModelCall implements StreamReply, AnswerRelay.Client {
  private static final Logger log = LoggerFactory.getLogger(LanguageModelCall.class);

  /** The number of chunks that may be on their way to the client. */
  private static final int WINDOW = 16;

  /** Demand is renewed for this many chunks at once, because it passes through every layer. */
  private static final int RENEWAL = WINDOW / 2;

  /** Proxies close connections on which nothing came for a minute, some after half of that. */
  private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The headers that are forwarded between clients and engines, besides four families. */
  private static final Set<String> PASSED =
      Set.of("content-type", "accept", "retry-after", "request-id", "x-request-id");

  /** The headers by which an entry node instructs a holder. No client may set them. */
  private static final Set<String> BETWEEN_NODES = Set.of(EngineRequest.INSIST, NameWeights.HEADER);

  private final EngineEndpoint endpoint;
  private final InferEndpoint.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final RequestHeaders headers;
  private final String path;

  private final HttpResponseWriter out = HttpResponse.streaming();
  private final AnswerWriter writer;
  private final SerialContext context = new SerialContext(this::onDefect);
  private final Timers timers;
  private final PortTimer portTimer;
  private Cancellable timer = () -> {};
  private volatile ApiRoute route;
  private AnswerRelay relay;

  /** Null unless the request is one of TEI, and its body is still needed. */
  private volatile @Nullable TeiCall tei;

  /** The status of a text that is too long. TEI has its own. */
  private volatile HttpStatus tooLongStatus = HttpStatus.BAD_REQUEST;

  private volatile boolean isTooLong;
  private @Nullable TeiAnswer teiAnswer;
  private StreamHandle call = StreamHandle.NONE;
  private boolean ended;

  /** The model and the mark of a cut, if the client got its head before an engine was chosen. */
  private final Map<String, String> trailers = new TreeMap<>();

  /** The mesh's spelling of the model; empty until the body is parsed, maybe on another thread. */
  private volatile String model = "";

  /** The model's name as the client wrote it. */
  private volatile String askedName = "";

  /** The number of chunks that were sent since demand was last renewed. */
  private int sentChunks;

  LanguageModelCall(
      EngineEndpoint endpoint,
      InferEndpoint.Dependencies parts,
      ServiceRequestContext ctx,
      RequestHeaders headers) {
    this.endpoint = endpoint;
    this.parts = parts;
    this.ctx = ctx;
    this.headers = headers;
    this.writer = new AnswerWriter(out, ctx.log().partial().channel());
    this.timers = parts.threads().loops().timers();
    this.portTimer = parts.startTimer();
    String asked = EngineEndpoint.path(ctx);
    // llama.cpp has chats at both paths, other engines only at the longer one.
    this.path =
        TaskRoute.OTHER_RERANK_PATHS.contains(asked)
            ? "/v1/rerank"
            : asked.equals(TeiRequest.EMBED)
                ? TaskRoute.EMBEDDINGS.path()
                : asked.equals("/chat/completions") ? "/v1" + asked : asked;
    this.route = ApiRoute.of(asked.equals(TeiRequest.EMBED) ? asked : path);
    this.relay = new AnswerRelay(route, false, this);
    var unused = out.whenComplete().whenComplete((done, failure) -> context.execute(this::close));
  }

  /** The answer, which begins when the engine's does. */
  HttpResponse response() {
    return out;
  }

  /** Makes this a call of TEI's API. Must come before {@link #received}. */
  void translate(TeiCall request) {
    tei = request;
    tooLongStatus = HttpStatus.UNPROCESSABLE_ENTITY;
    route = ApiRoute.of(TeiRequest.EMBED);
    context.execute(
        () -> {
          relay = new AnswerRelay(route, false, this);
          teiAnswer = request.request().newAnswer(request.activation());
        });
  }

  /** Starts the request once its body is read, or fails it. */
  void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
    portTimer.onBodyReceived();
    context.execute(
        () -> {
          if (ended && body != null) {
            body.release();
          } else if (body == null) {
            relay.fail(parts.errors().errorOfBody(Objects.requireNonNull(failure)));
          } else {
            start(body);
          }
        });
  }

  private void start(BodyReader.Body body) {
    // A stream has no total time limit, only the idle timeout of the serving layer.
    ctx.clearRequestTimeout();
    call =
        parts.ingress().stream(
            parts.sender(RestGuard.credentials(ctx), headers), new LanguageBody(body), this);
    call.request(WINDOW);
  }

  /** A body that names its model, as JSON or as a form. */
  private final class LanguageBody implements StreamBody {
    private final BodyReader.Body body;
    private final Map<String, String> passed = passed(headers);
    private @Nullable RequestBody fields;
    private byte[] bytes;

    LanguageBody(BodyReader.Body body) {
      this.body = body;
      this.bytes = body.bytes();
    }

    @Override
    public boolean isLarge() {
      return body.isLarge();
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
              .orElseThrow(
                  () ->
                      new MalformedException(
                          "field 'model' is missing or empty; GET /v1/models has all"));
      askedName = asked;
      model = endpoint.spelling(asked);
      return new Name(model, 0);
    }

    @Override
    public EngineRequest message() throws RefusedException, MalformedException {
      KeptAnswer.checkHeader(passed.get(KeptAnswer.HEADER));
      boolean streamed = fields != null && fields.isStreamed(route.streamedByDefault());
      boolean usageAdded = false;
      if (streamed
          && route.offersUsage()
          && fields instanceof JsonRequestBody json
          && !json.wantsUsage()) {
        RefusedException.reserveOrThrow(body.hold(), bytes.length);
        bytes = json.withUsage();
        usageAdded = true;
      }
      awaitAnswer(streamed, usageAdded);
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

  private void awaitAnswer(boolean streamed, boolean usageAdded) {
    context.execute(
        () -> {
          relay = new AnswerRelay(route, usageAdded, this);
          if (streamed && !ended) {
            keepAlive();
          }
        });
  }

  /** Returns the headers of a client that go with its request. */
  static Map<String, String> passed(RequestHeaders headers) {
    Map<String, String> passed = new HashMap<>();
    headers.forEach(
        (name, value) -> {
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
        || (header.startsWith("rhizome-") && !header.equals(StreamReply.VECTORS));
  }

  /** Sends keep-alive lines while the response waits for an engine. */
  private void keepAlive() {
    timer =
        timers.schedule(
            () ->
                context.execute(
                    () -> {
                      if (!ended) {
                        relay.keepAlive();
                        keepAlive();
                      }
                    }),
            KEEP_ALIVE_NANOS);
  }

  @Override
  public void onHead(int status, Map<String, String> engineHeaders) {
    Map<String, String> passed = new HashMap<>();
    engineHeaders.forEach(
        (name, value) -> {
          if (isPassed(name)) {
            passed.put(name, value);
          }
        });
    RequestTiming served = RequestTiming.parse(engineHeaders.get(RequestTiming.HEADER));
    if (served != null) {
      passed.put(RequestTiming.HEADER, portTimer.header(served));
    }
    String weights = passed.get(StreamReply.WEIGHTS);
    context.execute(
        () -> {
          if (relay.isPromised()) {
            AnsweringModel.of(passed).forEachHeader(trailers::put);
            if (passed.containsKey(Truncation.HEADER)) {
              trailers.put(Truncation.HEADER, passed.get(Truncation.HEADER));
            }
            if (weights != null
                && headers.contains(KeptAnswer.WANTS_NOTE)
                && !KeptAnswer.isTurnedOff(passed)) {
              send(KeptAnswer.weightsNote(weights));
            }
          }
          if (status != HttpStatus.OK.code()) {
            teiAnswer = null;
          }
          relay.begin(status, passed);
        });
  }

  @Override
  public void onChunk(byte[] bytes) {
    context.execute(
        () -> {
          try {
            relay.add(teiAnswer == null ? bytes : teiAnswer.translate(bytes));
          } catch (IOException e) {
            relay.fail(
                new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
          }
        });
  }

  @Override
  public void onCompleted() {
    context.execute(() -> relay.end());
  }

  @Override
  public void fail(ServingError error) {
    isTooLong = error.has(Reason.CONTEXT_EXCEEDED);
    ErrorResponse response = error.response();
    if (response == null) {
      context.execute(() -> relay.fail(endpoint.withAdvice(error, ctx, model, askedName)));
    } else {
      onHead(response.status(), response.headers());
      onChunk(response.body());
      onCompleted();
    }
  }

  @Override
  public void begin(int status, Map<String, String> answerHeaders) {
    ResponseHeadersBuilder head =
        ResponseHeaders.builder(isTooLong ? tooLongStatus : HttpStatus.valueOf(status));
    answerHeaders.forEach(head::add);
    parts.access().policyAge().ifPresent(age -> head.add(InferEndpoint.POLICY_AGE, age));
    writer.writeHead(head.build());
  }

  @Override
  public void send(byte[] bytes) {
    boolean open = bytes.length == 0 || writer.tryWrite(bytes);
    if (open && ++sentChunks == RENEWAL) {
      sentChunks = 0;
      writer.whenConsumed(() -> call.request(RENEWAL));
    }
  }

  @Override
  public void end() {
    if (!trailers.isEmpty()) {
      var unused = out.tryWrite(HttpHeaders.builder().add(trailers.entrySet()).build());
    }
    out.close();
  }

  @Override
  public void reset() {
    out.close(ClosedStreamException.get());
  }

  /** Releases the request after the response ended or the client disconnected. */
  private void close() {
    if (!ended) {
      ended = true;
      timer.cancel();
      call.cancel();
    }
  }

  private void onDefect(Throwable error) {
    log.error("unexpected error in a request for an engine", error);
    context.execute(() -> relay.fail(new ServingError(ErrorCode.INTERNAL, "internal error")));
  }
}
