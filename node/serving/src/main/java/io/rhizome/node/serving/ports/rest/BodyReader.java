// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.stream.SubscriptionOption;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.compression.DecompressionException;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.error.ServingException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.json.SizeLimit;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Buffers a request body, and decompresses it in small steps. Bytes count against the in-flight
 * memory budget as they arrive, so concurrent uploads cannot fill the heap.
 *
 * <p>The server discards the rest of a rejected body, so a client that reads only after sending
 * still receives the error.
 */
final class BodyReader implements Subscriber<HttpObject> {
  /** The size limit of a body whose caller is not known yet: a photo of twelve million pixels. */
  static final int MAX_UNKNOWN_BYTES = 8 << 20;

  /** The maximum initial buffer size for a body of declared length. */
  private static final int FIRST_BYTES = 64 << 10;

  /** The slowest supported upload rate: half a megabit a second. */
  private static final int SLOWEST_BYTES_A_MILLI = 64;

  /** The start of a body in which its key is sought while the rest still arrives. */
  private static final int KEY_BYTES = 4 << 10;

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
  private final ServiceRequestContext ctx;
  private final BodyUnpacker unpacker;
  private final SizeLimit limit;
  private final int declaredBytes;
  private InFlightBytes.Hold hold;

  /** Null if the caller is known. */
  private @Nullable UnknownCaller unknown;

  private Subscription subscription = NONE;
  private byte[] bytes = NOTHING;
  private int length;

  /** Checks a key that the body itself carries. */
  interface KeyInBody {
    /** Returns whether the first bytes have a valid key, and throws if they have an invalid one. */
    boolean isKnown(byte[] start, int length) throws AccessException;
  }

  /** A caller whose body moves to {@code budget} once it shows a key. */
  private record UnknownCaller(KeyInBody key, InFlightBytes budget) {}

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

    /** Returns whether the body is too large to be parsed on an event loop. */
    boolean isLarge() {
      return bytes.length > ParserThreads.SMALL_BYTES;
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
      ServiceRequestContext ctx, RequestHeaders headers, InFlightBytes inFlight, SizeLimit limit) {
    this.ctx = ctx;
    this.unpacker = new BodyUnpacker(headers, ctx.alloc());
    this.hold = receiving(inFlight);
    this.limit = limit;
    this.declaredBytes = (int) Math.min(Math.max(headers.contentLength(), 0), limit.bytes());
  }

  private InFlightBytes.Hold receiving(InFlightBytes inFlight) {
    return inFlight.receiving(() -> ctx.eventLoop().execute(this::onEvicted));
  }

  /**
   * Reads a request's body. Fails with {@link RefusedException} or the connection's error. The
   * timeout grows by a millisecond per {@value #SLOWEST_BYTES_A_MILLI} declared bytes.
   */
  static CompletableFuture<Body> read(
      ServiceRequestContext ctx, HttpRequest http, InFlightBytes inFlight, SizeLimit limit) {
    return new BodyReader(ctx, http.headers(), inFlight, limit).start(http);
  }

  /**
   * Reads a body that carries its own key. It counts against {@code unknownCallers} and is limited
   * to {@value #MAX_UNKNOWN_BYTES} bytes, unless the key is among its first bytes.
   */
  static CompletableFuture<Body> readUntilKnown(
      ServiceRequestContext ctx,
      HttpRequest http,
      InFlightBytes unknownCallers,
      InFlightBytes inFlight,
      SizeLimit limit,
      KeyInBody key) {
    BodyReader reader = new BodyReader(ctx, http.headers(), unknownCallers, limit);
    reader.unknown = new UnknownCaller(key, inFlight);
    return reader.start(http);
  }

  private CompletableFuture<Body> start(HttpRequest http) {
    ctx.setRequestTimeoutMillis(TimeoutMode.EXTEND, declaredBytes / SLOWEST_BYTES_A_MILLI);
    RestErrors.setReceiving(ctx, true);
    http.subscribe(this, ctx.eventLoop(), SubscriptionOption.WITH_POOLED_OBJECTS);
    return result;
  }

  private void onEvicted() {
    refuse(new RefusedException(ServingError.memoryFull(hold)));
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
      if (unpacker.isPlain()) {
        append(data.byteBuf());
      } else {
        unpacker.unpack(data.array(), this::append);
      }
      hold.received(data.length());
    } catch (MalformedException | ServingException | DecompressionException e) {
      refuse(e);
    }
  }

  private void append(byte[] part) throws RefusedException {
    append(Unpooled.wrappedBuffer(part));
  }

  private void append(ByteBuf part) throws RefusedException {
    int size = part.readableBytes();
    if (unknown != null && length == 0) {
      // A key that comes first needs no room in the budget that any caller can fill.
      byte[] start = ByteBufUtil.getBytes(part, part.readerIndex(), Math.min(size, KEY_BYTES));
      checkKey(unknown, start, start.length);
    }
    ensureCapacity(size);
    part.getBytes(part.readerIndex(), bytes, length, size);
    int before = length;
    length += size;
    if (unknown != null && before < KEY_BYTES && length >= KEY_BYTES) {
      checkKey(unknown, bytes, KEY_BYTES);
    }
  }

  private void checkKey(UnknownCaller caller, byte[] start, int startBytes)
      throws RefusedException {
    try {
      if (caller.key().isKnown(start, startBytes)) {
        unknown = null;
        hold.close();
        hold = receiving(caller.budget());
        RefusedException.reserveOrThrow(hold, bytes.length);
      }
    } catch (AccessException e) {
      throw new RefusedException(e.error());
    }
  }

  private void refuse(Exception why) {
    subscription.cancel();
    fail(why);
  }

  private void ensureCapacity(int more) throws RefusedException {
    if (more > limit.bytes() - length) {
      throw limit.exceeded();
    }
    int wanted = length + more;
    if (unknown != null && wanted > MAX_UNKNOWN_BYTES) {
      throw new RefusedException(
          ErrorCode.UNAUTHENTICATED,
          "a body of more than %d bytes needs a valid API key in a header, or as its first field"
              .formatted(MAX_UNKNOWN_BYTES));
    }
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
    resize(unknown == null ? grown : Math.min(grown, MAX_UNKNOWN_BYTES));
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
    unpacker.close();
  }

  @Override
  public void onComplete() {
    if (result.isDone()) {
      return;
    }
    try {
      unpacker.end(this::append);
      if (length < bytes.length) {
        resize(length);
      }
      hold.arrived();
      RestErrors.setReceiving(ctx, false);
      Body whole = new Body(bytes, hold);
      bytes = NOTHING;
      result.complete(whole);
    } catch (MalformedException | ServingException | DecompressionException e) {
      fail(e);
    }
  }
}
