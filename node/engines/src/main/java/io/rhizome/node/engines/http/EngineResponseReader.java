// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The response of an engine to one request. The head is held back until the answer {@linkplain
 * StreamStart begins}: some engines send it before they start to work, and until then the request
 * can still be retried. An error response is read completely, to decide whether to retry. So is a
 * small answer without streaming, which the engine may have aborted.
 *
 * <p>The connection is not read while chunks wait for demand. The state changes on the event loop
 * only.
 */
final class EngineResponseReader implements EngineConnection.Receiver, StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(EngineResponseReader.class);
  private static final int FIRST_ERROR_STATUS = 400;

  /** Longer errors and openings are forwarded without inspection. */
  private static final int MAX_HELD_BYTES = 64 << 10;

  /** Bounds the work for an opening that arrives in tiny pieces. */
  private static final int MAX_INSPECTIONS = 64;

  private final EngineAddress engine;
  private final EventLoop loop;
  private final ResponseListener listener;
  private final ResponseListener chunkListener;
  private final Queue<byte[]> chunks = new ArrayDeque<>(2);
  private final Map<String, String> headers = new HashMap<>();

  /** The start of the body; null once it is released. */
  private @Nullable ByteArrayOutputStream held = new ByteArrayOutputStream(0);

  private StreamStart start = StreamStart.UNDECIDED;
  private int inspections;

  /** Null before the request is sent, and after the last byte of its response. */
  private @Nullable EngineConnection connection;

  private int status;
  private boolean smallDocument;
  private boolean headPassed;

  /** The failure to report once the chunks before it have passed. */
  private @Nullable ServingError failure;

  private boolean complete;
  private boolean ended;
  private boolean paused;

  /** True during a call of {@link #listener}, which may ask for more chunks. */
  private boolean forwarding;

  /** The caller's outstanding demand, in chunks. */
  private long allowed;

  EngineResponseReader(EngineAddress engine, EventLoop loop, ResponseListener listener) {
    this.engine = engine;
    this.loop = loop;
    this.listener = listener;
    this.chunkListener = listener.chunkListener();
  }

  @Override
  public void request(int count) {
    if (loop.inEventLoop()) {
      allowed += count;
      forward();
    } else {
      executeLater(() -> request(count));
    }
  }

  @Override
  public void cancel() {
    executeLater(() -> abort(ErrorCode.CANCELLED, "the request was cancelled"));
  }

  private void executeLater(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException stopped) {
      // The loop has closed its connections, which ended the request.
    }
  }

  @Override
  public boolean onConnected(EngineConnection given) {
    connection = ended ? null : given;
    return !ended;
  }

  @Override
  public void onHead(HttpResponse head) {
    status = head.status().code();
    for (Map.Entry<String, String> header : head.headers()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (!EngineHttp.CONNECTION_HEADERS.contains(name)) {
        headers.putIfAbsent(name, header.getValue());
      }
    }
    long length = HttpUtil.getContentLength(head, -1L);
    smallDocument = length >= 0 && length <= MAX_HELD_BYTES && isJson(HttpUtil.getMimeType(head));
  }

  private static boolean isJson(@Nullable CharSequence mimeType) {
    String type = String.valueOf(mimeType).strip().toLowerCase(Locale.ROOT);
    return type.equals("application/json") || type.endsWith("+json");
  }

  private boolean isError() {
    return status >= FIRST_ERROR_STATUS || start == StreamStart.ERROR;
  }

  @Override
  public void onBytes(byte[] bytes) {
    ByteArrayOutputStream opening = held;
    if (opening == null || opening.size() + bytes.length > MAX_HELD_BYTES) {
      releaseHeld();
      chunks.add(bytes);
    } else {
      opening.writeBytes(bytes);
      if (!isError()) {
        start =
            ++inspections > MAX_INSPECTIONS
                ? StreamStart.ANSWER
                : StreamStart.of(opening.toByteArray());
      }
      if (start == StreamStart.ANSWER && !smallDocument) {
        releaseHeld();
      }
    }
    forward();
  }

  private void releaseHeld() {
    if (held != null && held.size() > 0) {
      chunks.add(held.toByteArray());
    }
    held = null;
  }

  @Override
  public void onEnd() {
    connection = null;
    failure = held == null ? null : failureOf(held.toByteArray()).orElse(null);
    if (failure == null) {
      complete = true;
      releaseHeld();
    }
    forward();
  }

  /** Judges a response that ended before its head was passed on. */
  private Optional<ServingError> failureOf(byte[] body) {
    if (isError()) {
      return EngineErrors.failure(new ErrorResponse(status, headers, body));
    }
    return AbortedResponses.isAborted(body)
        ? Optional.of(ServingError.engineBroke("the engine aborted its answer"))
        : Optional.empty();
  }

  @Override
  public void onUnsent(Throwable cause) {
    fail(ErrorCode.UNAVAILABLE, "the engine cannot be reached; `rhizome engine ls` says why");
  }

  @Override
  public void onBroken() {
    fail(ServingError.engineBroke("the engine closed the connection before the end of its answer"));
  }

  /** Closes the connection, and fails without the chunks that still wait. */
  private void abort(ErrorCode code, String why) {
    if (connection != null) {
      connection.close();
    }
    chunks.clear();
    complete = false;
    fail(code, why);
  }

  private void fail(ErrorCode code, String why) {
    fail(new ServingError(code, why));
  }

  private void fail(ServingError cause) {
    connection = null;
    failure = cause;
    forward();
  }

  private void forward() {
    if (ended || forwarding) {
      return;
    }
    forwarding = true;
    try {
      forwardChunks();
    } catch (RuntimeException e) {
      log.error("unexpected error in the response of {}", engine, e);
      executeLater(() -> abort(ErrorCode.MAY_HAVE_RUN, "internal error"));
    } finally {
      forwarding = false;
    }
  }

  /** Forwards chunks as far as demand allows, and after the last one the end. */
  private void forwardChunks() {
    if (!headPassed && (!chunks.isEmpty() || complete)) {
      headPassed = true;
      listener.onHead(status, headers);
    }
    while (allowed > 0 && !chunks.isEmpty()) {
      allowed--;
      chunkListener.onChunk(chunks.remove());
    }
    if (connection != null && paused == chunks.isEmpty()) {
      paused = !paused;
      connection.setReading(!paused);
    }
    if (chunks.isEmpty() && complete) {
      ended = true;
      listener.onCompleted();
    } else if (chunks.isEmpty() && failure != null) {
      ended = true;
      listener.onFailed(failure);
    }
  }
}
