// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.OnDemandPool;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node's one source of clocks, randomness, timers and threads. {@code Node} creates it, and the
 * wiring hands it on. A class that needs only the monotonic clock takes {@code runtime::nanos} as a
 * {@link LongSupplier} instead.
 *
 * <p>Periodic tasks, drivers and pools own no thread. They borrow the runtime's shared threads, and
 * their timers lie on one {@link TimerGrid}, so an idle node wakes rarely.
 *
 * <p>Whoever asks for a thread or a task also ends it. The runtime itself needs no closing: its
 * threads end when they have nothing to do, so a time-out also fires while the node stops.
 * Thread-safe; does not block.
 */
public final class NodeRuntime {
  private static final long TIMER_IDLE_SECONDS = 60;
  private static final long SHARED_IDLE_SECONDS = 10;
  private static final int POOL_THREADS = 8;
  private static final int POOL_QUEUE = 4_096;

  private final LongSupplier nanos;
  private final InstantSource wall;
  private final Supplier<RandomGenerator> random;
  private final Random entropy = new SecureRandom();
  private final ScheduledThreadPoolExecutor timer;

  /**
   * The shared threads. Their users bound their number. The most recently used one is reused first.
   */
  private final Executor shared;

  private final TimerGrid grid;

  /**
   * Creates a runtime with the given clocks. Its timers follow the machine's time nevertheless.
   *
   * @param random returns a generator that the calling thread may use
   */
  public NodeRuntime(LongSupplier nanos, InstantSource wall, Supplier<RandomGenerator> random) {
    this.nanos = nanos;
    this.wall = wall;
    this.random = random;
    timer = new ScheduledThreadPoolExecutor(1, threads("rhizome-timer"));
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(TIMER_IDLE_SECONDS, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    Executor pool =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            SHARED_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            threads("rhizome-shared"));
    shared = task -> atNormalPriority(() -> pool.execute(task));
    grid = new TimerGrid(System::nanoTime, this::schedule, shared);
  }

  /** Creates a runtime with the machine's clocks. */
  public static NodeRuntime system() {
    return new NodeRuntime(System::nanoTime, InstantSource.system(), ThreadLocalRandom::current);
  }

  /** Reads the monotonic clock. Only the difference of two readings has a meaning. */
  public long nanos() {
    return nanos.getAsLong();
  }

  /** The wall clock, which may jump in both directions. */
  public InstantSource wall() {
    return wall;
  }

  /** Reads the wall clock, in milliseconds since 1970. */
  public long wallMillis() {
    return wall.millis();
  }

  /** Returns a fast generator for choices and samples. Only the calling thread may use it. */
  public RandomGenerator random() {
    return random.get();
  }

  /** Creates a generator with a seed of its own, for a state machine to keep. */
  public Random newRandom() {
    return new Random(entropy.nextLong());
  }

  /** A slower generator, for ids that no other node and no restart may repeat. */
  public Random entropy() {
    return entropy;
  }

  /** Creates an id that no other node and no restart repeats. */
  public UUID newId() {
    return new UUID(entropy.nextLong(), entropy.nextLong());
  }

  /**
   * Fails {@code future} with a {@link TimeoutException} unless it completes within {@code limit},
   * and returns it. Its dependent stages then run on the timer thread, so they must not block.
   */
  public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration limit) {
    return unlessDone(future, limit, () -> future.completeExceptionally(new TimeoutException()));
  }

  /** Like {@link #orTimeout}, but completes {@code future} with {@code fallback}. */
  public <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, @Nullable T fallback, Duration limit) {
    return unlessDone(future, limit, () -> future.complete(fallback));
  }

  private <T> CompletableFuture<T> unlessDone(
      CompletableFuture<T> future, Duration limit, Runnable action) {
    if (!future.isDone()) {
      Cancellable pending = schedule(action, TimeUnit.NANOSECONDS.convert(limit));
      var _ = future.whenComplete((value, failure) -> pending.cancel());
    }
    return future;
  }

  /**
   * Runs a short step that may start a thread: at once, or on the timer thread if the caller has a
   * low priority. See {@link OnDemandPool} for the reason.
   */
  public void atNormalPriority(Runnable step) {
    if (OnDemandPool.callerHasLowPriority()) {
      timer.execute(step);
    } else {
      step.run();
    }
  }

  /** Returns an executor that runs each task after a delay. The tasks must not block. */
  public Executor delayed(Duration delay) {
    return task -> {
      var _ = schedule(task, TimeUnit.NANOSECONDS.convert(delay));
    };
  }

  private Cancellable schedule(Runnable task, long delayNanos) {
    Future<?> pending = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    return () -> pending.cancel(false);
  }

  /**
   * Repeats a task until the caller closes it. The first run is after one period. The task may
   * block briefly. Prefer whole seconds, which cost no wake-up of their own. Work that is only
   * needed at times belongs on a driver of {@link #rounds}.
   */
  public PeriodicTask every(Duration period, Runnable task) {
    return new PeriodicTask(grid, period.toNanos(), task);
  }

  /** Starts {@code count} event loops, on epoll if it is available. */
  public EventLoops eventLoops(int count) {
    return new EventLoops(count, this);
  }

  /** Creates an idle driver of rounds. Its name appears in errors. */
  public RoundDriver rounds(String name, RoundDriver.Rounds rounds) {
    return new RoundDriver(name, rounds, grid, shared);
  }

  /**
   * Creates a scheduler that runs one task at a time, for a module that knows only the JDK's
   * interface. Its name appears in errors.
   */
  public ScheduledExecutorService serialScheduler(String name) {
    return new SerialScheduler(name, System::nanoTime, this::schedule, grid, shared);
  }

  /** Creates a thread called {@code rhizome-NAME}, without starting it. */
  public WorkerThread worker(String name, WorkerThread.Work work) {
    return new WorkerThread(name, work);
  }

  /** Creates a small pool for blocking work, which {@code shutdown} ends. */
  public Executor blockingPool(ShutdownSequence shutdown, String name) {
    return shutdown.add(new LimitedExecutor(name, POOL_THREADS, POOL_QUEUE, shared));
  }

  /**
   * Creates a pool like {@link #blockingPool} for the callbacks of gRPC calls. Once it has ended,
   * it drops them: a call may end later, and gRPC takes a rejection for a fault of its channel.
   */
  public Executor callbackPool(ShutdownSequence shutdown, String name) {
    LimitedExecutor pool = new LimitedExecutor(name, POOL_THREADS, POOL_QUEUE, shared);
    return shutdown.add(pool)::executeUnlessClosed;
  }

  /**
   * Returns a factory of daemon threads, for a pool or a loop of another shape than those above.
   */
  public ThreadFactory threads(String name) {
    return new DefaultThreadFactory(name, true);
  }
}
