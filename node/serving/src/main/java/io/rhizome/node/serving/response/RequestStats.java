// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.scheduler.Priority;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of one request at this node. Each step adds what it finds out, one step at a time.
 * Counters and quotas read the record when the request has ended. An engine's forecast and the
 * estimate of its cache read it {@linkplain #whenStreamEnded when the stream has ended}.
 */
public final class RequestStats {
  private static final int FIRST_ERROR_STATUS = 400;

  /** After these errors an engine may have worked on the prompt, although it sent nothing. */
  private static final Set<ErrorCode> ABANDONED =
      EnumSet.of(ErrorCode.CANCELLED, ErrorCode.DEADLINE_EXCEEDED);

  /** Bounds the charge for a prompt that no engine has confirmed, and that may fit no context. */
  private static final long MAX_ABANDONED_TOKENS = 32_768;

  private static final Caller NOBODY = new Caller("", "", null);

  private final long arrivedNanos;
  private final CompletableFuture<RequestStats> streamEnded = new CompletableFuture<>();
  private final AttemptLog attempts;
  private Arrival arrival;
  private String keyless = App.NO_KEY;
  private String traceId = "";
  private Caller caller = NOBODY;
  private Priority priority = Priority.STANDARD;
  private String model = "";

  /** The model that the name stands for, if the name has a fallback. */
  private String askedModel = "";

  private long earlierModelsNanos;
  private Charge charge = Charge.NONE;
  private long estimatedInput;

  /** Null while nobody needs the counts in the response. */
  private @Nullable TokenReader tokens;

  private boolean ofPipeline;
  private boolean continued;
  private int status;
  private String servedBy = "";
  private RequestTiming timing = RequestTiming.ZERO;
  private int truncatedTexts;
  private int chunks;
  private long firstChunkNanos;
  private long lastChunkNanos;
  private long endedNanos;
  private @Nullable ServingError error;

  /** The tokens that a request costs its tenant. */
  public enum Charge {
    NONE,
    /** It generates no text, as an embedding does. Output counts only if an engine reports it. */
    INPUT,
    /** It generates text. If the engine reports no usage, each chunk counts as one token. */
    INPUT_AND_OUTPUT,
    /** It reads a stored response, which was charged unless it was made in the background. */
    BACKGROUND_WORK
  }

  public RequestStats(long arrivedNanos) {
    this(arrivedNanos, new AttemptLog());
  }

  private RequestStats(long arrivedNanos, AttemptLog attempts) {
    this.arrivedNanos = arrivedNanos;
    this.attempts = attempts;
    arrival = new Arrival("", arrivedNanos);
  }

  /** Returns the record for a part of this request, whose attempts are those of the whole. */
  public RequestStats forPart() {
    return new RequestStats(arrivedNanos, attempts);
  }

  /** Sets the request's id, and the time at which its upload began. */
  public void setArrival(Arrival atPort) {
    arrival = atPort;
  }

  /** Sets the name under which the request counts if its caller has no key: see {@link App}. */
  public void setKeylessName(String name) {
    keyless = name;
  }

  public void setTraceId(String id) {
    traceId = id;
  }

  public AttemptLog attempts() {
    return attempts;
  }

  /**
   * Returns new statistics of the same request, for one of several models that may answer it.
   *
   * @param waitedNanos the time that the request has spent on the models before it
   */
  public RequestStats forAnotherModel(long waitedNanos) {
    RequestStats next = new RequestStats(arrivedNanos, attempts);
    next.setCaller(caller, priority);
    next.arrival = arrival;
    next.keyless = keyless;
    next.askedModel = model;
    next.earlierModelsNanos = waitedNanos;
    return next;
  }

  public void setCaller(Caller identified, Priority asked) {
    caller = identified;
    priority = asked;
  }

  public void setModel(String resolved) {
    model = resolved;
  }

  /** Marks the call of a pipeline. Its steps are requests with records of their own. */
  public void setOfPipeline() {
    ofPipeline = true;
  }

  /** Marks a response that one engine began and another continues. */
  public void setContinued() {
    continued = true;
  }

  /** Makes the request cost tokens. The estimate holds unless the response reports a count. */
  public void setCharge(Charge kind, long estimatedInputTokens) {
    charge = kind;
    estimatedInput = estimatedInputTokens;
  }

  /** Has the token counts read from the chunks. Call it before the first one. */
  public void readTokens() {
    if (tokens == null) {
      tokens = new TokenReader();
    }
  }

  /** Sets the node that answered. Of the nodes that shared a request, the first counts. */
  public void setServedBy(String names) {
    int comma = names.indexOf(',');
    servedBy = comma < 0 ? names : names.substring(0, comma);
  }

  public void setTruncatedTexts(int count) {
    truncatedTexts = count;
  }

  /** Records the head of an engine's response. */
  public void onHead(int engineStatus, Map<String, String> headers, RequestTiming untilHead) {
    status = engineStatus;
    timing = untilHead;
    setServedBy(headers.getOrDefault(ResponseListener.SERVED_BY, ""));
    String cut = headers.get(Truncation.HEADER);
    truncatedTexts = cut == null ? 0 : Truncation.parse(cut).size();
  }

  public void onChunk(byte[] bytes, long nowNanos) {
    firstChunkNanos = chunks++ == 0 ? nowNanos : firstChunkNanos;
    lastChunkNanos = nowNanos;
    if (tokens != null) {
      tokens.read(bytes);
    }
  }

  /** Records a whole response, which may have been collected from chunks. */
  public void onResponse(RequestTiming whole, long nowNanos) {
    timing = whole;
    if (status == 0) {
      status = 200;
      chunks = 1;
      firstChunkNanos = nowNanos;
      lastChunkNanos = nowNanos;
    }
  }

  /** No further chunk comes. */
  public void endStream() {
    streamEnded.complete(this);
  }

  /** Calls a reader once the last chunk is recorded, or now if it is. Thread-safe. */
  public void whenStreamEnded(Consumer<RequestStats> reader) {
    var _ = streamEnded.thenAccept(reader);
  }

  /** Ends the request; {@code failure} is null if it was answered. */
  public void end(@Nullable ServingError failure, long nowNanos) {
    error = failure;
    endedNanos = nowNanos;
  }

  /** Returns what is counted and kept of the request, once it has ended. */
  public EndedRequest toEnded() {
    ErrorCode failure = error == null ? errorOfEngine() : error.code();
    ApiKey key = caller.key();
    boolean charged = isCharged();
    OpenMinute.Ended counted =
        new OpenMinute.Ended(
            new App(
                caller.tenant(), key == null ? keyless : key.name(), key == null ? "" : key.id()),
            failure == null ? model : OpenMinute.printableName(model),
            failure == null ? "" : failure.name().toLowerCase(Locale.ROOT),
            totalNanos(),
            charged ? inputTokens() : 0,
            charged ? outputTokens() : 0,
            charged && chunks > 0 && outputTokens() > 0 ? firstTokenNanos() : -1);
    long beganNanos = chunks == 0 ? 0 : firstChunkNanos - arrivedNanos;
    return new EndedRequest(
        arrival.id(),
        counted,
        askedModel.equals(model) ? "" : askedModel,
        priority,
        error == null ? Set.of() : error.reasons(),
        arrival.nanos(),
        endedNanos - arrival.nanos(),
        status == 0
            ? null
            : timing
                .withRestAsPreparation(beganNanos)
                .plus(new RequestTiming(arrivedNanos - arrival.nanos(), 0, 0, 0)),
        attempts,
        traceId);
  }

  /** An engine's own error passes the mesh as an answer, but it is a failure for its client. */
  private @Nullable ErrorCode errorOfEngine() {
    if (status < FIRST_ERROR_STATUS) {
      return null;
    }
    if (status == ErrorCode.OVERLOADED.http()) {
      return ErrorCode.OVERLOADED;
    }
    return status < ErrorCode.MODEL_FAILED.http() ? ErrorCode.INVALID : ErrorCode.MODEL_FAILED;
  }

  /** The id of the request; empty unless a client sent it. */
  public String requestId() {
    return arrival.id();
  }

  /** The time that the request spent on the models for which this one is the fallback. */
  public long earlierModelsNanos() {
    return earlierModelsNanos;
  }

  public long arrivedNanos() {
    return arrivedNanos;
  }

  /** The caller; without a tenant if the request was refused before its key was checked. */
  public Caller caller() {
    return caller;
  }

  /** The model's name in the mesh; empty if the request was refused before it was resolved. */
  public String model() {
    return model;
  }

  public boolean isOfPipeline() {
    return ofPipeline;
  }

  public boolean isContinued() {
    return continued;
  }

  public @Nullable ServingError error() {
    return error;
  }

  /** The HTTP status of the response, which may be an engine's own error; 0 without a response. */
  public int status() {
    return status;
  }

  /** The name of the node that answered; empty if none did, or if it is unknown. */
  public String servedBy() {
    return servedBy;
  }

  /** The parts of the time until the response began. */
  public RequestTiming timing() {
    return timing;
  }

  /** The number of texts that were cut, with permission. */
  public int truncatedTexts() {
    return truncatedTexts;
  }

  /** The number of chunks; 1 for a whole response. */
  public int chunks() {
    return chunks;
  }

  public long totalNanos() {
    return endedNanos - arrivedNanos;
  }

  /** The time from the request to the first chunk; 0 if none came. */
  public long firstTokenNanos() {
    return chunks == 0 ? 0 : firstChunkNanos - arrivedNanos;
  }

  /** The time from the first chunk to the last. */
  public long outputNanos() {
    return lastChunkNanos - firstChunkNanos;
  }

  /** Returns whether the tenant pays for {@link #inputTokens} and {@link #outputTokens}. */
  public boolean isCharged() {
    if (charge == Charge.NONE || status >= FIRST_ERROR_STATUS) {
      return false;
    }
    if (charge == Charge.BACKGROUND_WORK) {
      return tokens != null && tokens.isBackground() && tokens.output() >= 0;
    }
    return chunks > 0 || isAbandoned();
  }

  private boolean isAbandoned() {
    // Batch requests time out while they wait behind others, and are then sent again.
    return error != null
        && ABANDONED.contains(error.code())
        && !(priority == Priority.BATCH && error.code() == ErrorCode.DEADLINE_EXCEEDED);
  }

  public long inputTokens() {
    // A translated answer says 0 if its engine gave no count, but no input is free.
    if (tokens != null && tokens.input() > 0) {
      return tokens.input();
    }
    return chunks > 0 ? estimatedInput : Math.min(estimatedInput, MAX_ABANDONED_TOKENS);
  }

  public long outputTokens() {
    if (tokens != null && tokens.output() >= 0) {
      return tokens.output();
    }
    return charge == Charge.INPUT ? 0 : chunks;
  }

  /** The share of the input that the engine took from its cache; empty if it did not tell. */
  public OptionalDouble cachedShare() {
    return tokens != null && tokens.input() > 0 && tokens.cached() >= 0
        ? OptionalDouble.of((double) tokens.cached() / tokens.input())
        : OptionalDouble.empty();
  }
}
