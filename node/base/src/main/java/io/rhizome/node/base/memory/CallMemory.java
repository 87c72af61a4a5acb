// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.rhizome.node.base.memory.CallLimits.EndableCall;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the memory of a gRPC server's calls, from the first byte to the end of each call. A
 * message that exceeds its size limit or the memory budget fails with {@code RESOURCE_EXHAUSTED}
 * while it arrives.
 */
public final class CallMemory extends ServerStreamTracer.Factory {
  /** The limit of methods whose messages are not counted. */
  public static final int UNCOUNTED = Integer.MAX_VALUE;

  /**
   * The size of a read buffer: one HTTP/2 frame. A message retains its read buffers until it is
   * complete, so a larger buffer would also retain the frames of rejected calls.
   */
  private static final int READ_BYTES = 16 << 10;

  /**
   * The buffers that a connection may fill before its event loop writes and polls again. The
   * default is one, which would cost those system calls for each 16 KiB.
   */
  private static final int READS_A_TURN = 4;

  private static final Context.Key<Call> CALL = Context.key("rhizome-call-memory");

  /** This budget never runs out, so it evicts no stalled call and needs no clock. */
  private static final InFlightBytes UNBOUNDED =
      new InFlightBytes(Long.MAX_VALUE / 2, () -> 0, () -> false);

  private final InFlightBytes inFlight;
  private final ToIntFunction<String> maxBytes;
  private final ToIntFunction<String> maxFirstBytes;

  /**
   * Creates a tracer factory that charges calls to {@code inFlight}.
   *
   * @param maxBytes the message size limit, by full method name
   */
  public CallMemory(InFlightBytes inFlight, ToIntFunction<String> maxBytes) {
    this(inFlight, maxBytes, maxBytes);
  }

  /** Creates a factory with a lower limit, {@code maxFirstBytes}, for a call's first message. */
  public CallMemory(
      InFlightBytes inFlight, ToIntFunction<String> maxBytes, ToIntFunction<String> maxFirstBytes) {
    this.inFlight = inFlight;
    this.maxBytes = maxBytes;
    this.maxFirstBytes = maxFirstBytes;
  }

  /** Installs the accounting on a server. */
  public void countCallsOf(NettyServerBuilder server) {
    server
        .addStreamTracerFactory(this)
        .withChildOption(
            ChannelOption.RECVBUF_ALLOCATOR,
            new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(READS_A_TURN));
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    int limitBytes = maxBytes.applyAsInt(method);
    return limitBytes == UNCOUNTED ? new ServerStreamTracer() {} : new Call(method, limitBytes);
  }

  /** The memory of the call that this thread serves; unbounded if the call is not counted. */
  public static InFlightBytes.Hold hold() {
    Call call = CALL.get();
    return call == null ? UNBOUNDED.hold() : call.hold;
  }

  /** Returns the call that this thread serves, or null if it is not counted. */
  static @Nullable Call current() {
    return CALL.get();
  }

  /** The memory of one call. */
  final class Call extends ServerStreamTracer {
    private final String method;
    private final int limitBytes;
    private final int firstLimitBytes;
    private final InFlightBytes.Hold hold = inFlight.receiving(this::onEvicted);

    /** The sizes of a stream's unconsumed messages; null if the client sends only one message. */
    private volatile @Nullable Queue<Long> unconsumed;

    private @Nullable EndableCall<?, ?> call;
    private boolean endedByGrpc;
    private volatile boolean compressed;
    private volatile int lastRead = -1;
    private long message;
    private long decompressedBytes;

    private Call(String method, int limitBytes) {
      this.method = method;
      this.limitBytes = limitBytes;
      this.firstLimitBytes = Math.min(limitBytes, maxFirstBytes.applyAsInt(method));
    }

    @Override
    public Context filterContext(Context context) {
      return context.withValue(CALL, this);
    }

    /** The call's reservation, which is released when the call ends. */
    InFlightBytes.Hold memory() {
      return hold;
    }

    /**
     * Registers the call to close on eviction.
     *
     * @param stream true if the client may send several messages
     * @return false if gRPC has already ended the call
     */
    synchronized boolean begin(boolean stream, EndableCall<?, ?> call) {
      this.unconsumed = stream ? new ConcurrentLinkedQueue<>() : null;
      this.call = call;
      return !endedByGrpc;
    }

    /** Releases the memory of the stream message that the handler just consumed. */
    void onMessageConsumed() {
      Queue<Long> sizes = unconsumed;
      Long size = sizes == null ? null : sizes.poll();
      if (size != null) {
        hold.shrink(size);
        hold.awaitClient(0);
      }
    }

    private void onEvicted() {
      end(exhausted(hold.refusal()));
    }

    private synchronized void end(Status status) {
      if (call != null) {
        call.end(status);
      }
    }

    private static Status exhausted(String refusal) {
      return Status.RESOURCE_EXHAUSTED.withDescription(refusal);
    }

    @Override
    public void inboundWireSize(long bytes) {
      message += bytes;
      String refusal = reserve(lastRead < 0, message, bytes);
      if (refusal != null) {
        throw refuseArriving(exhausted(refusal));
      }
      hold.received(bytes);
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
      compressed = plainBytes < 0;
      lastRead = number;
      Queue<Long> sizes = unconsumed;
      if (sizes != null) {
        sizes.add(message);
      }
      message = 0;
      decompressedBytes = 0;
    }

    @Override
    public void inboundUncompressedSize(long bytes) {
      if (compressed) {
        decompressedBytes += bytes;
        String refusal = reserve(lastRead == 0, decompressedBytes, bytes);
        if (refusal != null) {
          // The handler decompresses the message, so gRPC would report an unknown error.
          Status status = exhausted(refusal);
          end(status);
          throw status.asRuntimeException();
        }
      }
    }

    /** Reserves more memory for a message. Returns the reason for a failure, or null on success. */
    private @Nullable String reserve(boolean first, long size, long more) {
      if (first && size > firstLimitBytes && firstLimitBytes < limitBytes) {
        return "the first message of " + method + " has " + firstLimitBytes + " bytes at most";
      }
      if (size > limitBytes) {
        return "a message of " + method + " has " + limitBytes + " bytes at most";
      }
      return hold.grow(more) ? null : hold.refusal();
    }

    /** Refuses a message that gRPC still receives: the exception makes gRPC end the call. */
    private synchronized StatusRuntimeException refuseArriving(Status status) {
      if (call == null) {
        endedByGrpc = true;
      } else {
        call.leaveToGrpc(status);
      }
      return status.asRuntimeException();
    }

    @Override
    public void streamClosed(Status status) {
      hold.close();
    }
  }
}
