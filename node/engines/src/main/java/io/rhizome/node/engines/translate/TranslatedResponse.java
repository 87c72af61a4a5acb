// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes an engine's answer through an {@link ResponseFormat}. A stream is converted event by
 * event, and read only as fast as the receiver takes it. Any other answer is collected first, so
 * that another engine can still be tried if it is unusable.
 *
 * <p>The state changes in the {@link SerialContext} only.
 */
public final class TranslatedResponse implements ResponseListener, StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(TranslatedResponse.class);
  private static final int CHUNK_BYTES = 64 << 10;
  private static final int FIRST_ERROR_STATUS = 400;

  /** A collected answer exists as bytes, in parsed form and converted. */
  private static final int COPIES = 3;

  private final ResponseFormat format;
  private final Requester requester;
  private final ParserThreads threads;
  private final ResponseListener listener;
  private final SerialContext context = new SerialContext(this::onDefect);
  private final DeferredCall engine = new DeferredCall();
  private EventReader events = new EventReader(false);
  private final Queue<byte[]> chunks = new ArrayDeque<>();
  private ByteArrayOutputStream collected = new ByteArrayOutputStream(0);
  private final Map<String, String> headers = new HashMap<>();
  private State state = State.COLLECTING;
  private int status;
  private long allowed;
  private boolean chunkAsked;

  private enum State {
    COLLECTING,
    STREAMING,
    /** The engine is done; converted chunks may still wait for the receiver. */
    DRAINING,
    ENDED
  }

  TranslatedResponse(
      ResponseFormat format,
      Requester requester,
      ParserThreads threads,
      ResponseListener listener) {
    this.format = format;
    this.requester = requester;
    this.threads = threads;
    this.listener = listener;
  }

  /** Answers with a JSON document that the node has made. */
  public static StreamHandle of(
      Map<String, String> headers,
      byte[] body,
      Requester requester,
      ParserThreads threads,
      ResponseListener listener) {
    return new TranslatedResponse(nothing -> body, requester, threads, listener)
        .start(empty -> {
          empty.onHead(200, headers);
          empty.onCompleted();
          return StreamHandle.NONE;
        });
  }

  /** Sends the request. */
  StreamHandle start(Function<ResponseListener, StreamHandle> send) {
    engine.set(send.apply(this));
    context.execute(this::forward);
    return this;
  }

  @Override
  public void request(int count) {
    context.execute(() -> {
      allowed += count;
      forward();
    });
  }

  @Override
  public void cancel() {
    context.execute(() -> fail(ServingError.cancelled()));
  }

  @Override
  public void onHead(int engineStatus, Map<String, String> engineHeaders) {
    context.execute(() -> {
      status = engineStatus;
      String type = engineHeaders.getOrDefault("content-type", "").toLowerCase(Locale.ROOT);
      headers.putAll(engineHeaders);
      headers.remove("content-length");
      headers.put(
          "content-type", status < FIRST_ERROR_STATUS ? format.mediaType() : "application/json");
      boolean lines = type.startsWith("application/x-ndjson");
      if (state == State.COLLECTING
          && status < FIRST_ERROR_STATUS
          && (lines || type.startsWith("text/event-stream"))) {
        events = new EventReader(lines);
        state = State.STREAMING;
        listener.onHead(status, headers);
      }
    });
  }

  @Override
  public void onChunk(byte[] bytes) {
    step(() -> {
      chunkAsked = false;
      if (state == State.STREAMING) {
        convertEvents(events.read(bytes));
      } else if (state == State.COLLECTING && requester.reserve(COPIES * bytes.length)) {
        collected.writeBytes(bytes);
      } else {
        fail(ServingError.noMemory());
      }
    });
  }

  @Override
  public void onCompleted() {
    step(() -> {
      if (state == State.STREAMING) {
        convertEvents(events.end());
        enqueue(format.endStream());
        state = State.DRAINING;
      } else {
        convertCollected();
      }
    });
  }

  private void convertEvents(List<String> all) throws IOException {
    for (String data : all) {
      enqueue(format.convertEvent(data));
    }
  }

  private void convertCollected() {
    byte[] body = collected.toByteArray();
    collected = new ByteArrayOutputStream(0);
    boolean error = status >= FIRST_ERROR_STATUS;
    try {
      threads.execute(body.length > ParserThreads.SMALL_BYTES, () -> convert(body, error));
    } catch (RejectedExecutionException e) {
      fail(ServingError.noMemory());
    }
  }

  /** Runs on any thread. */
  private void convert(byte[] body, boolean error) {
    try {
      byte[] converted = error ? format.convertError(body) : format.convert(body);
      step(() -> {
        state = State.DRAINING;
        enqueue(converted);
        listener.onHead(status, headers);
      });
    } catch (IOException e) {
      context.execute(() -> fail(e));
    } catch (RuntimeException e) {
      onDefect(e);
    }
  }

  @Override
  public void onFailed(ServingError failure) {
    ErrorResponse error = failure.response();
    ErrorResponse converted = error == null ? null : convertError(error, failure.code());
    context.execute(() -> fail(failure.with(converted)));
  }

  /** Gives an error that came with status 200 another, or clients would take it for an answer. */
  private ErrorResponse convertError(ErrorResponse error, ErrorCode code) {
    int implied =
        switch (code) {
          case UNSUITABLE -> 400;
          case UNAVAILABLE -> 404;
          case OVERLOADED -> 503;
          default -> 500;
        };
    Map<String, String> errorHeaders = new HashMap<>(error.headers());
    errorHeaders.remove("content-length");
    errorHeaders.put("content-type", "application/json");
    return new ErrorResponse(
        error.status() < FIRST_ERROR_STATUS ? implied : error.status(),
        errorHeaders,
        format.convertError(error.body()));
  }

  private interface Step {
    void run() throws IOException;
  }

  /** Runs a step unless the answer has ended, then passes on what it produced. */
  private void step(Step step) {
    context.execute(() -> {
      try {
        if (state != State.ENDED) {
          step.run();
          forward();
        }
      } catch (IOException e) {
        forwardChunks();
        fail(e);
      }
    });
  }

  private void enqueue(byte[] bytes) {
    for (int at = 0; at < bytes.length; at += CHUNK_BYTES) {
      chunks.add(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + CHUNK_BYTES)));
    }
  }

  private void forward() {
    forwardChunks();
    if (!chunks.isEmpty() || state == State.ENDED) {
      return;
    }
    if (state == State.DRAINING) {
      state = State.ENDED;
      listener.onCompleted();
    } else if (!chunkAsked) {
      chunkAsked = true;
      engine.request(1);
    }
  }

  private void forwardChunks() {
    while (allowed > 0 && !chunks.isEmpty()) {
      allowed--;
      listener.onChunk(chunks.remove());
    }
  }

  private void onDefect(Throwable error) {
    log.error("unexpected error in a translated answer", error);
    context.execute(() -> fail(new ServingError(ErrorCode.MAY_HAVE_RUN, "internal error")));
  }

  private void fail(IOException cause) {
    fail(
        new ServingError(
            ErrorCode.MAY_HAVE_RUN, "the engine's answer is unusable: " + cause.getMessage()));
  }

  private void fail(ServingError failure) {
    if (state != State.ENDED) {
      state = State.ENDED;
      chunks.clear();
      engine.cancel();
      listener.onFailed(failure);
    }
  }
}
