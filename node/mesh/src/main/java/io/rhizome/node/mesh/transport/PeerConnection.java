// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.mesh.link.CallTimeouts;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.LinuxTcp;
import io.rhizome.node.mesh.link.Liveness;
import io.rhizome.node.mesh.link.PathWatch;
import io.rhizome.node.mesh.link.PathWatch.Trust;
import io.rhizome.node.mesh.paths.PeerPath;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An outbound connection over one path. If it is in doubt, it pings the peer, and tells its
 * listener whether the answer came in time. The peer's event loop answers a ping, however busy its
 * models are. Thread-safe.
 */
final class PeerConnection implements PathWatch {
  /** The time for the answer to a ping on a LAN. A wrong verdict costs only a probe. */
  private static final long PING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A call that is given up sooner, as the loser of a hedge is, says nothing about its path. */
  private static final long MIN_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(75);

  /** A little less than the silence after which a request probes the load of its holder. */
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final Duration METERED_PING_TIME = Duration.ofSeconds(1);

  /** A handshake needs the processors of both nodes, and a circuit those of its relay too. */
  private static final Duration HANDSHAKE_TIME = Duration.ofSeconds(2);

  /** A ping waits behind an upload, whose receiver sends a receipt every two seconds. */
  private static final Duration UPLOAD_TIME = Duration.ofSeconds(3);

  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The minimum age at which a failed or silent connection is replaced. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Some carriers' NATs forget a connection after one idle minute. */
  private static final long FORGETTABLE_NANOS = TimeUnit.SECONDS.toNanos(50);

  private final PeerPath path;
  private final PathEnds ends;
  private final EventLoop loop;
  private final LongSupplier nanoClock;
  private final Supplier<LinkProfile> link;
  private final Listener listener;
  private final long madeNanos;
  private final ManagedChannel channel;
  private final CallTimeouts calls;

  /**
   * The actions that move the calls whose answer has not begun. The oldest is usually the next to
   * leave. Guarded by itself.
   */
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  /** The time since which calls have waited without a check. Guarded by {@link #waiting}. */
  private long waitingSinceNanos;

  private volatile @Nullable Channel socket;
  private volatile @Nullable Ping ping;
  private volatile long connectRttNanos;
  private volatile long usedNanos;
  private volatile boolean retired;
  private volatile boolean forgotten;

  /** Receives the evidence of a connection. No method may block. */
  interface Listener {
    void onPinged(PeerPath path, long answerNanos);

    void onSilent(PeerPath path);

    void onLateAnswer(PeerPath path, long sentNanos);

    Trust trust(PeerPath path);
  }

  /** The channel of a connection, with the watcher of its calls. */
  record Opened(ManagedChannel channel, CallTimeouts calls) {}

  /** A ping, which is unanswered as long as the time of the last read stays {@code readNanos}. */
  private record Ping(long sentNanos, long readNanos, boolean overdue) {}

  /** Creates a connection. {@code open} builds its channel, which connects on the first call. */
  PeerConnection(
      PeerPath path,
      PathEnds ends,
      EventLoop loop,
      LongSupplier nanoClock,
      Supplier<LinkProfile> link,
      Listener listener,
      Function<PeerConnection, Opened> open) {
    this.path = path;
    this.ends = ends;
    this.loop = loop;
    this.nanoClock = nanoClock;
    this.link = link;
    this.listener = listener;
    Opened opened = open.apply(this);
    channel = opened.channel();
    calls = opened.calls();
    // The two times are equal until bytes arrive.
    madeNanos = calls.readNanos();
    usedNanos = madeNanos;
  }

  /** Watches a new socket of the channel, and returns it. */
  Channel watch(Channel made) {
    socket = made;
    made.pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelActive(ChannelHandlerContext context) {
                connectRttNanos = LinuxTcp.rttNanos(made);
                context.fireChannelActive();
                context.pipeline().remove(this);
              }
            });
    return made;
  }

  PeerPath path() {
    return path;
  }

  PathEnds ends() {
    return ends;
  }

  ManagedChannel channel() {
    return channel;
  }

  long madeNanos() {
    return madeNanos;
  }

  /** The time at which bytes last arrived, or at which the connection was made. */
  long readNanos() {
    return calls.readNanos();
  }

  /**
   * The round trip of TCP's handshake, which no load distorts; 0 if the system does not tell it.
   */
  long connectRttNanos() {
    return connectRttNanos;
  }

  Liveness.Use use() {
    return calls.use();
  }

  /** True if a new call would share the connection with a large message. */
  boolean isTransferring(long nowNanos) {
    return calls.isTransferring(nowNanos) && isReady();
  }

  /** Returns the time since the connection last had a call. */
  long idleNanos(long nowNanos) {
    if (use() != Liveness.Use.IDLE) {
      usedNanos = nowNanos;
    }
    return nowNanos - usedNanos;
  }

  /** Returns the time since bytes last arrived; {@link Long#MAX_VALUE} if none did. */
  long silentNanos(long nowNanos) {
    long readNanos = readNanos();
    return readNanos - madeNanos > 0 ? Math.max(0, nowNanos - readNanos) : Long.MAX_VALUE;
  }

  /** True if bytes arrived before a time, and none since. */
  boolean hasBeenSilentSince(long nanos) {
    long readNanos = readNanos();
    return readNanos - madeNanos > 0 && nanos - readNanos >= 0;
  }

  boolean isReady() {
    return channel.getState(false) == ConnectivityState.READY;
  }

  /** True if it passes a NAT, and has been quiet for long. Only metered links are that quiet. */
  boolean mayBeForgotten(long nowNanos, MembershipView view) {
    return nowNanos - readNanos() > FORGETTABLE_NANOS && ends.passesNat(view) && isReady();
  }

  /**
   * Pings the peer, and completes with whether it has answered. A call that was sent into a
   * forgotten connection could not be repeated, since it might have arrived.
   */
  CompletableFuture<Boolean> confirm() {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    Channel open = Objects.requireNonNull(socket);
    open.pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object bytes) {
                context.pipeline().remove(this);
                context.fireChannelRead(bytes);
                answered.complete(true);
              }

              @Override
              public void channelInactive(ChannelHandlerContext context) {
                context.fireChannelInactive();
                answered.complete(false);
              }
            });
    schedule(() -> ConnectionTimeouts.ping(open), 0);
    schedule(
        () -> answered.complete(false), METERED_PING_TIME.toNanos() + 2 * link.get().rttNanos());
    return answered.whenComplete((alive, never) -> {
      if (!alive) {
        forgotten = true;
      }
    });
  }

  /** True if it was forgotten, or could not connect. gRPC would back off for up to two minutes. */
  boolean hasFailed(long nowNanos) {
    return forgotten
        || (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
            && nowNanos - madeNanos > RETRY_NANOS);
  }

  /**
   * True if the answer to its ping is overdue. TCP doubles its pause after each lost packet, so it
   * may stay silent for as long again as its link was down.
   */
  boolean isStalled(long nowNanos) {
    Ping last = ping;
    return last != null
        && last.overdue()
        && last.readNanos() == readNanos()
        && nowNanos - madeNanos > RETRY_NANOS;
  }

  /** Lets the running calls finish, and takes no new ones. */
  void retire() {
    retired = true;
    channel.shutdown();
  }

  boolean isRetired() {
    return retired;
  }

  /** Notes a call whose answer has not begun. {@code move} offers it a better path. */
  void addWaiting(long nowNanos, Runnable move) {
    usedNanos = nowNanos;
    long readNanos = readNanos();
    boolean check = false;
    synchronized (waiting) {
      if (waiting.isEmpty()) {
        waitingSinceNanos = nowNanos;
      } else if (Math.min(nowNanos - waitingSinceNanos, nowNanos - readNanos) > QUIET_NANOS) {
        waitingSinceNanos = nowNanos;
        check = true;
      }
      waiting.add(move);
    }
    if (check) {
      // The new call is most likely the load probe for a silent request, and is answered at once.
      onQuiet();
    }
  }

  /** Pings the peer, unless bytes arrive within the time that an answer takes. */
  void onQuiet() {
    long readNanos = readNanos();
    schedule(
        () -> {
          if (readNanos() == readNanos) {
            onTrouble();
          }
        },
        answerNanos());
  }

  void removeWaiting(Runnable move) {
    synchronized (waiting) {
      waiting.remove(move);
    }
  }

  /** Lets each call whose answer has not begun look for a better path. */
  void moveWaitingCalls() {
    List<Runnable> moves;
    synchronized (waiting) {
      moves = List.copyOf(waiting);
    }
    moves.forEach(Runnable::run);
  }

  /**
   * Doubts the connection, and returns true, if a call that was given up has lately heard nothing.
   */
  boolean onCallGivenUp(long startedNanos) {
    long nowNanos = nanoClock.getAsLong();
    long silentNanos = Math.min(nowNanos - startedNanos, nowNanos - readNanos());
    boolean silent =
        silentNanos > MIN_SILENCE_NANOS
            && silentNanos > MIN_SILENCE_NANOS + 2 * link.get().rttNanos();
    if (silent) {
      onTrouble();
    }
    return silent;
  }

  /** Pings the peer, unless an earlier ping is unanswered. */
  @Override
  public void onTrouble() {
    Ping sent = new Ping(nanoClock.getAsLong(), readNanos(), false);
    synchronized (this) {
      Ping last = ping;
      if (last != null && last.readNanos() == sent.readNanos()) {
        return;
      }
      ping = sent;
    }
    long answerNanos = answerNanos();
    listener.onPinged(path, answerNanos);
    Channel open = socket;
    if (open != null) {
      schedule(() -> ConnectionTimeouts.ping(open), 0);
    }
    schedule(() -> judge(sent), answerNanos);
  }

  private long answerNanos() {
    LinkProfile profile = link.get();
    Channel open = socket;
    // The kernel answers TCP's handshake, so that needs no more time than a ping.
    boolean awaitsKernel = path.isDirect() && open != null && open.isOpen() && !open.isActive();
    if (!isReady() && !awaitsKernel && !retired) {
      return profile.allow(HANDSHAKE_TIME).toNanos();
    }
    return profile.isMetered()
        ? profile.allow(METERED_PING_TIME).toNanos()
        : PING_NANOS + 2 * profile.rttNanos() + jitterNanos(profile);
  }

  /** An outage inflates the measured variation, just when a quick verdict matters. */
  private static long jitterNanos(LinkProfile profile) {
    long nanos = 4 * profile.rttVariationNanos();
    return profile.rttNanos() == 0 ? nanos : Math.min(nanos, profile.rttNanos());
  }

  private void judge(Ping sent) {
    Channel open = socket;
    if (readNanos() != sent.readNanos() || (retired && channel.isTerminated())) {
      return;
    }
    LinkProfile profile = link.get();
    long waitedNanos = nanoClock.getAsLong() - sent.sentNanos();
    // The link may have turned out thin since the ping was sent.
    boolean mayWaitInQueue = profile.thin() && waitedNanos < answerNanos();
    boolean mayWaitBehindUpload =
        calls.isUploading()
            && waitedNanos < profile.allow(UPLOAD_TIME).toNanos()
            && (profile.thin() || open == null || !LinuxTcp.losesPackets(open));
    if (mayWaitInQueue || mayWaitBehindUpload) {
      schedule(() -> judge(sent), RECHECK_NANOS);
      return;
    }
    ping = new Ping(sent.sentNanos(), sent.readNanos(), true);
    // A socket that still connects answers after two round trips, which overstates a slowdown.
    if (open != null && open.isOpen()) {
      open.pipeline()
          .addFirst(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object bytes) {
                  context.pipeline().remove(this);
                  context.fireChannelRead(bytes);
                  listener.onLateAnswer(path, sent.sentNanos());
                }
              });
    }
    listener.onSilent(path);
  }

  private void schedule(Runnable task, long delayNanos) {
    try {
      var _ = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      channel.shutdownNow(); // The event loops have shut down.
    }
  }

  @Override
  public Trust trust() {
    return listener.trust(path);
  }
}
