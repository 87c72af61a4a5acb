// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.api.RefusedException;
import io.rhizome.node.api.json.SizeLimit;
import io.rhizome.node.serving.ErrorCode;
import io.rhizome.node.serving.InFlightBytes;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Buffers a request body. Bytes count against the in-flight memory budget as they arrive, so
 * concurrent uploads cannot fill the heap.
 *
 * <p>The server discards the rest of a rejected body, so a client that reads only after sending
 * still receives the error.
 */
final class BodyReader implements Subscriber<HttpObject> {
  /** The maximum initial buffer size for a body of declared length. */
  private static final int FIRST_BYTES = 64 << 10;

  /** The slowest supported upload rate: half a megabit a second. */
  private static final int SLOWEST_BYTES_A_MILLI = 64;

  private static final int UNDECLARED_FIRST_BYTES = 4 << 10;
  private static final byte[] NOTHING = new byte[0];
  private static final Subscription NONE =
      new Subscription() {
        @Override
        public void request(long more) {}

        @Override
        public void cancel() {}
      };

  private final CompletableFuture<Body> result = new CompletableFuture<>();
  private final InFlightBytes.Hold hold;
  private final SizeLimit limit;
  private final int declaredBytes;
  private Subscription subscription = NONE;
  private byte[] bytes = NOTHING;
  private int length;

  /** A complete body with its reserved memory. The owner must release it once. */
  static final class Body {
    private final InFlightBytes.Hold hold;
    private byte[] bytes;

    private Body(byte[] bytes, InFlightBytes.Hold hold) {
      this.bytes = bytes;
      this.hold = hold;
    }

    byte[] bytes() {
      return bytes;
    }

    /** Returns the reservation, which also covers data parsed from the body. */
    InFlightBytes.Hold hold() {
      return hold;
    }

    void release() {
      bytes = NOTHING;
      hold.release();
    }
  }

  private BodyReader(
      ServiceRequestContext ctx, InFlightBytes inFlight, SizeLimit limit, long declaredBytes) {
    this.hold = inFlight.receiving(() -> ctx.eventLoop().execute(this::onEvicted));
    this.limit = limit;
    this.declaredBytes = (int) Math.min(Math.max(declaredBytes, 0), limit.bytes());
  }

  /**
   * Reads a request's body. Fails with {@link RefusedException} or the connection's error. The
   * timeout grows by a millisecond per {@value #SLOWEST_BYTES_A_MILLI} declared bytes.
   */
  static CompletableFuture<Body> read(
      ServiceRequestContext ctx, HttpRequest http, InFlightBytes inFlight, SizeLimit limit) {
    BodyReader reader = new BodyReader(ctx, inFlight, limit, http.headers().contentLength());
    ctx.setRequestTimeoutMillis(TimeoutMode.EXTEND, reader.declaredBytes / SLOWEST_BYTES_A_MILLI);
    http.subscribe(reader, ctx.eventLoop());
    return reader.result;
  }

  private void onEvicted() {
    refuse(new RefusedException(ErrorCode.OVERLOADED, hold.refusal()));
  }

  @Override
  public void onSubscribe(Subscription given) {
    subscription = given;
    given.request(Long.MAX_VALUE);
  }

  @Override
  public void onNext(HttpObject object) {
    if (!(object instanceof HttpData data)) {
      return;
    }
    try (data) {
      if (result.isDone() || data.isEmpty()) {
        return;
      }
      ensureCapacity(data.length());
      System.arraycopy(data.array(), 0, bytes, length, data.length());
      length += data.length();
      hold.received(data.length());
    } catch (RefusedException e) {
      refuse(e);
    }
  }

  private void refuse(RefusedException why) {
    subscription.cancel();
    fail(why);
  }

  private void ensureCapacity(int more) throws RefusedException {
    if (more > limit.bytes() - length) {
      throw limit.exceeded();
    }
    int wanted = length + more;
    if (wanted <= bytes.length) {
      return;
    }
    long capacity = Math.max(wanted, 2L * bytes.length);
    if (bytes.length == 0) {
      capacity =
          Math.max(
              wanted,
              declaredBytes > 0 ? Math.min(declaredBytes, FIRST_BYTES) : UNDECLARED_FIRST_BYTES);
    }
    // Stay within the declared length unless the body already exceeds it.
    int grown = (int) Math.min(capacity, wanted <= declaredBytes ? declaredBytes : limit.bytes());
    resize(grown);
  }

  /** Resizes the buffer. Both arrays count against the budget during the copy. */
  private void resize(int size) throws RefusedException {
    int before = bytes.length;
    RefusedException.reserveOrThrow(hold, size);
    bytes = Arrays.copyOf(bytes, size);
    hold.shrink(before);
  }

  @Override
  public void onError(Throwable failure) {
    fail(failure);
  }

  private void fail(Throwable failure) {
    bytes = NOTHING;
    hold.release();
    result.completeExceptionally(failure);
  }

  @Override
  public void onComplete() {
    if (result.isDone()) {
      return;
    }
    try {
      if (length < bytes.length) {
        resize(length);
      }
      hold.arrived();
      Body whole = new Body(bytes, hold);
      bytes = NOTHING;
      result.complete(whole);
    } catch (RefusedException e) {
      fail(e);
    }
  }
}
