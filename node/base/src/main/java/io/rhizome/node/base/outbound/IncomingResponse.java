// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import io.netty.handler.codec.DateFormatter;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * A response whose headers have arrived, as a stream of its body. The connection is read only as
 * fast as the stream. Closing the stream early closes the connection. One thread reads; it blocks.
 */
public final class IncomingResponse extends InputStream {
  /** The parts that may wait for the reader, each of at most 64 KiB. */
  private static final int WINDOW = 16;

  private static final Object END = new Object();

  private final HttpResponse response;
  private final @Nullable HttpProxy proxy;
  private final Duration silenceLimit;
  private final BlockingQueue<Object> parts = new LinkedBlockingQueue<>();
  private final CompletableFuture<Subscription> subscription = new CompletableFuture<>();
  private final ResponseHeaders headers;
  private ByteBuffer unread = ByteBuffer.allocate(0);
  private boolean ended;

  /** Waits for the final headers. */
  IncomingResponse(HttpResponse response, @Nullable HttpProxy proxy, Duration silenceLimit)
      throws OutboundException, InterruptedException {
    this.response = response;
    this.proxy = proxy;
    this.silenceLimit = silenceLimit;
    response.subscribe(new PartQueue());
    Object part = next();
    while (part instanceof ResponseHeaders interim && interim.status().isInformational()) {
      part = next();
    }
    if (!(part instanceof ResponseHeaders first)) {
      throw fail(new IllegalStateException("the response has no headers"));
    }
    headers = first;
  }

  public int status() {
    return headers.status().code();
  }

  /** Returns the first value of a header; empty if there is none. */
  public String header(String name) {
    return headers.get(name, "");
  }

  /** Returns the announced length of the body; -1 if there is none. */
  public long contentLength() {
    return headers.contentLength();
  }

  /**
   * Returns the wait that {@code Retry-After} asks for; zero if it names none. A date counts from
   * the response's own date, so that a wrong clock does no harm, and otherwise from {@code now}.
   */
  public Duration retryAfter(Instant now) {
    String text = headers.get(HttpHeaderNames.RETRY_AFTER, "").strip();
    if (text.matches("\\d+")) {
      return Duration.ofSeconds(text.length() > 9 ? Integer.MAX_VALUE : Long.parseLong(text));
    }
    Instant sent = date(headers.get(HttpHeaderNames.DATE, "")).orElse(now);
    return date(text)
        .filter(sent::isBefore)
        .map(until -> Duration.between(sent, until))
        .orElse(Duration.ZERO);
  }

  private static Optional<Instant> date(String text) {
    return Optional.ofNullable(DateFormatter.parseHttpDate(text)).map(Date::toInstant);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    try {
      while (length > 0 && !unread.hasRemaining()) {
        if (ended) {
          return -1;
        }
        if (next() instanceof HttpData data) {
          unread = ByteBuffer.wrap(data.array());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading a response");
    }
    int count = Math.min(length, unread.remaining());
    unread.get(buffer, offset, count);
    return count;
  }

  private Object next() throws OutboundException, InterruptedException {
    Object part;
    try {
      part = parts.poll(silenceLimit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      close();
      throw e;
    }
    if (part == null) {
      throw fail(new TimeoutException());
    }
    if (part instanceof Throwable failure) {
      throw fail(failure);
    }
    if (part instanceof HttpObject) {
      subscription.join().request(1);
    } else {
      ended = true;
    }
    return part;
  }

  private OutboundException fail(Throwable failure) {
    close();
    return OutboundException.of(failure, proxy, silenceLimit);
  }

  @Override
  public void close() {
    response.abort();
  }

  /** Hands the parts of the response, and then its end or failure, to the reading thread. */
  private final class PartQueue implements Subscriber<HttpObject> {
    @Override
    public void onSubscribe(Subscription started) {
      subscription.complete(started);
      started.request(WINDOW);
    }

    @Override
    public void onNext(HttpObject part) {
      parts.add(part);
    }

    @Override
    public void onError(Throwable failure) {
      parts.add(failure);
    }

    @Override
    public void onComplete() {
      parts.add(END);
    }
  }
}
