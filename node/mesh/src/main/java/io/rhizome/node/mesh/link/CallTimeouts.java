// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.rhizome.client.calls.Causes;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends the calls of one gRPC channel that make no progress for the time given to {@code
 * PeerCalls.within}, plus the link's allowance. Thread-safe.
 *
 * <p>A call makes progress with each of its messages. Beyond a LAN it also does while the
 * connection is transferring, because its message may be that transfer or wait behind it: while
 * large reads or parts of a record arrive, or the peer answers during an upload. Heartbeats of
 * other calls do not count. A time-out on a connection that was silent meanwhile is trouble for its
 * path.
 */
public final class CallTimeouts implements ClientInterceptor {
  /** The time without progress after which a call fails on a LAN. */
  public static final CallOptions.Key<Duration> PATIENCE =
      CallOptions.Key.create("rhizome-patience");

  /** Marks a stream that stays open while nobody waits for it. */
  public static final CallOptions.Key<Boolean> STANDING =
      CallOptions.Key.createWithDefault("rhizome-standing", false);

  /** The longest time for which the transfers of a connection keep a silent call open. */
  private static final long MAX_SILENCE_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** An upload is assumed to last as long as it would at 16 kbit/s. */
  private static final long UPLOAD_NANOS_PER_BYTE = 500_000;

  /**
   * A transfer has ended after this long without a sign of it. A piece takes 0.6 s at 64 kbit/s.
   */
  private static final long TRANSFER_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long LAN_RTT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Supplier<LinkProfile> link;
  private final PathWatch watch;
  private final Scheduler scheduler;
  private final LongSupplier nanoTime;
  private final AtomicInteger waitingCalls = new AtomicInteger();
  private final AtomicInteger standingCalls = new AtomicInteger();
  private volatile long transferNanos;
  private volatile long readNanos;

  /** Confined to the channel's event loop, as is {@link #uploadEndNanos}. */
  private TlsRecords records = new TlsRecords();

  private long uploadEndNanos;

  /** Runs a task later; throws {@link RejectedExecutionException} after a shutdown. */
  @FunctionalInterface
  interface Scheduler {
    Future<?> schedule(Runnable task, long delayNanos);
  }

  CallTimeouts(
      Supplier<LinkProfile> link, PathWatch watch, Scheduler scheduler, LongSupplier nanoTime) {
    this.watch = watch;
    this.link = link;
    this.scheduler = scheduler;
    this.nanoTime = nanoTime;
    this.transferNanos = nanoTime.getAsLong();
    this.uploadEndNanos = transferNanos;

    this.readNanos = transferNanos;
  }

  /** The time at which bytes last arrived, or at which the channel was made. */
  public long readNanos() {
    return readNanos;
  }

  public Liveness.Use use() {
    if (waitingCalls.get() > 0) {
      return Liveness.Use.CALL;
    }
    return standingCalls.get() > 0 ? Liveness.Use.STREAM : Liveness.Use.IDLE;
  }

  /** True if a call is open, and a large message has lately been on its way in either direction. */
  public boolean isTransferring(long nowNanos) {
    return waitingCalls.get() > 0 && nowNanos - transferNanos < TRANSFER_PAUSE_NANOS;
  }

  /** True if a large write may still be on its way. Call it on the channel's event loop. */
  public boolean isUploading() {
    return nanoTime.getAsLong() - uploadEndNanos < 0;
  }

  /** Notes that the channel has a new connection. */
  void onConnected() {
    records = new TlsRecords();
  }

  void onRead(ByteBuf bytes) {
    long now = nanoTime.getAsLong();
    readNanos = now;

    records.onBytes(bytes);
    if (records.missingBytes() > 0
        || bytes.readableBytes() > LinkEstimate.TRICKLE_BYTES
        || now - uploadEndNanos < 0) {
      transferNanos = now;
    }
  }

  void onWrite(int bytes) {
    if (bytes > LinkEstimate.TRICKLE_BYTES) {
      long now = nanoTime.getAsLong();
      long leftNanos = Math.max(0, uploadEndNanos - now) + bytes * UPLOAD_NANOS_PER_BYTE;
      uploadEndNanos = now + Math.min(leftNanos, MAX_SILENCE_NANOS);
    }
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    AtomicInteger open = options.getOption(STANDING) ? standingCalls : waitingCalls;
    Duration patience = options.getOption(PATIENCE);
    if (patience == null) {
      return new WatchedCall<>(next.newCall(method, options), open, null);
    }
    Watchdog watchdog = new Watchdog(patience);
    Context previous = watchdog.context.attach();
    try {
      return new WatchedCall<>(next.newCall(method, options.withDeadline(null)), open, watchdog);
    } finally {
      watchdog.context.detach(previous);
    }
  }

  /** Cancels a call through its context, which is thread-safe and gives DEADLINE_EXCEEDED. */
  private final class Watchdog {
    private final Context.CancellableContext context = Context.ROOT.withCancellation();
    private final Duration patience;
    private volatile long messageNanos = nanoTime.getAsLong();
    private volatile boolean ended;
    private volatile @Nullable Future<?> timer;

    Watchdog(Duration patience) {
      this.patience = patience;
    }

    void onMessage() {
      messageNanos = nanoTime.getAsLong();
    }

    void check() {
      if (ended) {
        return;
      }
      LinkProfile path = link.get();
      long now = nanoTime.getAsLong();
      long idleNanos = now - messageNanos;
      if ((path.thin() || path.rttNanos() > LAN_RTT_NANOS) && idleNanos < MAX_SILENCE_NANOS) {
        idleNanos = Math.min(idleNanos, now - transferNanos);
      }
      Duration allowed = path.allow(patience);
      if (idleNanos < allowed.toNanos()) {
        checkAfter(allowed.toNanos() - idleNanos);
      } else {
        if (readNanos - messageNanos <= 0) {
          watch.onTrouble();
        }
        context.cancel(new TimeoutException("no progress for " + allowed.toMillis() + " ms"));
      }
    }

    private void checkAfter(long nanos) {
      try {
        timer = scheduler.schedule(this::check, nanos);
      } catch (RejectedExecutionException e) {
        context.cancel(new TimeoutException("the node is stopping"));
      }
    }

    /** Stops watching. Returns the status for the caller. */
    Status end(Status status) {
      ended = true;
      Future<?> pending = timer;
      if (pending != null) {
        pending.cancel(false);
      }
      Throwable cause = context.cancellationCause();
      return cause == null || status.isOk()
          ? status
          : Status.DEADLINE_EXCEEDED.withDescription(cause.getMessage());
    }
  }

  private final class WatchedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
    private final AtomicInteger open;
    private final @Nullable Watchdog watchdog;

    WatchedCall(ClientCall<Q, R> call, AtomicInteger open, @Nullable Watchdog watchdog) {
      super(call);
      this.open = open;
      this.watchdog = watchdog;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      open.incrementAndGet();
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onMessage(R message) {
              onProgress();
              super.onMessage(message);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {

              open.decrementAndGet();
              super.onClose(explain(watchdog == null ? status : watchdog.end(status)), trailers);
            }
          },
          headers);
      if (watchdog != null) {
        watchdog.check();
      }
    }

    @Override
    public void sendMessage(Q message) {
      onProgress();
      super.sendMessage(message);
    }

    private void onProgress() {
      if (watchdog != null) {
        watchdog.onMessage();
      }
    }
  }

  /** Replaces gRPC's words for a connection that this node gave up, or that broke. */
  private static Status explain(Status status) {
    return "Channel shutdownNow invoked".equals(status.getDescription())
        ? status.withDescription("the node stopped answering, or restarted")
        : Causes.withoutInternals(status);
  }
}
