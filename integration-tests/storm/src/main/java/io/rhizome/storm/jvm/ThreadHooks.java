// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import static io.rhizome.storm.jvm.Hook.Kind.AFTER;
import static io.rhizome.storm.jvm.Hook.Kind.BODY;
import static io.rhizome.storm.jvm.Hook.Kind.CALL;
import static io.rhizome.storm.jvm.Hook.Kind.EVERY_CALL;
import static io.rhizome.storm.jvm.Hook.Kind.FIELD;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Hands the start, the waits and the end of threads to the {@link Scheduler}. The locks, queues,
 * futures and pools of {@code java.util.concurrent} run unchanged, because all of them wait through
 * {@link LockSupport} or the two methods of {@code Unsafe} behind it.
 */
public final class ThreadHooks {
  private static final String PARKING = "java/util/concurrent/locks/LockSupport.";
  private static final String UNSAFE = "jdk/internal/misc/Unsafe.";
  private static final String THREAD = "java/lang/Thread.";
  private static final long YIELD_NANOS = 20_000;
  private static final Set<String> CLEANERS =
      Set.of("jdk.internal.misc.InnocuousThread", "com.sun.jna.internal.Cleaner$CleanerThread");
  private static final Method START = startMethod();

  private ThreadHooks() {}

  private static Method startMethod() {
    try {
      Method start = Thread.class.getDeclaredMethod("start0");
      start.setAccessible(true);
      return start;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Schedules a thread's first turn. Cleaners, which wait for the collector, stay out. */
  @Hook(kind = EVERY_CALL, of = THREAD + "start0()V")
  public static void start(Thread thread) {
    VirtualThread self = Scheduler.self();
    if (self == null || CLEANERS.contains(thread.getClass().getName())) {
      startForReal(thread);
      return;
    }
    VirtualThread added = Scheduler.find(thread);
    if (added == null) {
      boolean shared =
          thread instanceof ForkJoinWorkerThread worker
              && worker.getPool().equals(ForkJoinPool.commonPool());
      added = Scheduler.register(thread, shared ? Scheduler.SHARED : self.process);
    }
    added.waits = true;
    Scheduler.wake(added);
  }

  /** Gives each virtual thread of Java a real one, because the scheduler knows no carriers. */
  @Hook(
      kind = BODY,
      of =
          "java/lang/ThreadBuilders.newVirtualThread(Ljava/util/concurrent/Executor;Ljava/lang/String;ILjava/lang/Runnable;)Ljava/lang/Thread;")
  public static Thread newThread(Object carriers, @Nullable String name, int flags, Runnable task) {
    return Thread.ofPlatform().name(Objects.requireNonNullElse(name, "")).daemon().unstarted(task);
  }

  /** Starts a thread outside the world. */
  public static void startForReal(Thread thread) {
    try {
      START.invoke(thread);
    } catch (ReflectiveOperationException e) {
      throw Scheduler.broken(e);
    }
  }

  @Hook(kind = AFTER, of = THREAD + "exit()V")
  public static void exit() {
    VirtualThread self = Scheduler.self();
    if (self != null) {
      Scheduler.end(self);
    }
  }

  @Hook(kind = CALL, of = THREAD + "isAlive()Z")
  public static boolean isAlive(Thread thread) {
    return Scheduler.find(thread) != null;
  }

  @Hook(kind = EVERY_CALL, of = THREAD + "interrupt()V")
  public static void interrupt(Thread thread) {
    VirtualThread other = Scheduler.find(thread);
    if (other == null || !other.started || thread.equals(Thread.currentThread())) {
      thread.interrupt();
    } else {
      other.interrupted = true;
      Scheduler.wake(other);
    }
  }

  @Hook(kind = CALL, of = THREAD + "join()V")
  public static void join(Thread thread) throws InterruptedException {
    join(thread, 0);
  }

  @Hook(kind = CALL, of = THREAD + "join(J)V")
  public static void join(Thread thread, long millis) throws InterruptedException {
    joinNanos(thread, millis == 0 ? Scheduler.FOREVER : TimeUnit.MILLISECONDS.toNanos(millis));
  }

  @Hook(kind = CALL, of = THREAD + "join(Ljava/time/Duration;)Z")
  public static boolean join(Thread thread, Duration limit) throws InterruptedException {
    joinNanos(thread, TimeUnit.NANOSECONDS.convert(limit));
    return !isAlive(thread);
  }

  private static void joinNanos(Thread thread, long nanos) throws InterruptedException {
    VirtualThread other = Scheduler.find(thread);
    if (other != null) {
      VirtualThread self = Objects.requireNonNull(Scheduler.self());
      other.joiners.add(self);
      awaitCondition(self, nanos, () -> !isAlive(thread));
    }
  }

  @Hook(kind = CALL, of = THREAD + "sleep(J)V")
  public static void sleep(long millis) throws InterruptedException {
    sleep(TimeUnit.MILLISECONDS, millis);
  }

  @Hook(kind = CALL, of = THREAD + "sleep(Ljava/time/Duration;)V")
  public static void sleep(Duration time) throws InterruptedException {
    sleep(TimeUnit.NANOSECONDS, TimeUnit.NANOSECONDS.convert(time));
  }

  @Hook(kind = CALL, of = "java/util/concurrent/TimeUnit.sleep(J)V")
  public static void sleep(TimeUnit unit, long time) throws InterruptedException {
    awaitCondition(Objects.requireNonNull(Scheduler.self()), unit.toNanos(time), () -> false);
  }

  /** Lets a little time pass, so that a loop that polls comes to an end. */
  @Hook(kind = EVERY_CALL, of = THREAD + "yield()V")
  public static void pause() {
    work(YIELD_NANOS);
  }

  /** Lets time pass as a computation does, whether or not the thread is interrupted. */
  public static void work(long nanos) {
    VirtualThread self = Scheduler.self();
    long end = Scheduler.nowNanos() + nanos;
    while (self != null && Scheduler.nowNanos() < end) {
      Scheduler.await(self, end - Scheduler.nowNanos());
    }
  }

  static void awaitCondition(VirtualThread self, long nanos, BooleanSupplier done)
      throws InterruptedException {
    long start = Scheduler.nowNanos();
    while (!done.getAsBoolean()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      long left = nanos == Scheduler.FOREVER ? nanos : nanos - (Scheduler.nowNanos() - start);
      if (left <= 0) {
        return;
      }
      Scheduler.await(self, left);
    }
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "unpark(Ljava/lang/Thread;)V")
  public static void unpark(@Nullable Thread thread) {
    VirtualThread other = thread == null ? null : Scheduler.find(thread);
    VirtualProcess own = VirtualProcess.current();
    if (other != null
        && !other.process.equals(own)
        && !other.process.equals(Scheduler.SHARED)
        && !own.equals(Scheduler.SHARED)) {
      throw Scheduler.broken(
          new IllegalStateException(
              "two processes share the thread "
                  + other.thread.getName()
                  + " through a static field; give each its own, as LibraryHooks does"));
    }
    release(thread);
  }

  @Hook(kind = EVERY_CALL, of = UNSAFE + "unpark(Ljava/lang/Object;)V")
  public static void unpark(Object unsafe, @Nullable Object thread) {
    unpark((Thread) thread);
  }

  /** Gives a thread its permit, as the kernel does when a socket has news. */
  public static void release(@Nullable Thread thread) {
    VirtualThread other = thread == null ? null : Scheduler.find(thread);
    if (other == null) {
      LockSupport.unpark(thread);
    } else {
      other.permit = true;
      Scheduler.wake(other);
    }
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "park()V")
  public static void park() {
    parkNanos(Scheduler.FOREVER);
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "park(Ljava/lang/Object;)V")
  public static void park(Object blocker) {
    park();
  }

  /** The time is a date in milliseconds, or else a span in nanoseconds, with 0 for no limit. */
  @Hook(kind = EVERY_CALL, of = UNSAFE + "park(ZJ)V")
  public static void park(Object unsafe, boolean isDate, long time) {
    if (isDate) {
      parkUntil(time);
    } else {
      parkNanos(time == 0 ? Scheduler.FOREVER : time);
    }
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "parkNanos(Ljava/lang/Object;J)V")
  public static void parkNanos(Object blocker, long nanos) {
    parkNanos(nanos);
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "parkNanos(J)V")
  public static void parkNanos(long nanos) {
    VirtualThread self = Scheduler.self();
    if (self == null) {
      LockSupport.parkNanos(nanos);
    } else if (nanos > 0) {
      if (!self.permit && !self.thread.isInterrupted()) {
        Scheduler.await(self, nanos);
      }
      self.permit = false;
    }
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "parkUntil(Ljava/lang/Object;J)V")
  public static void parkUntil(Object blocker, long millis) {
    parkUntil(millis);
  }

  @Hook(kind = EVERY_CALL, of = PARKING + "parkUntil(J)V")
  public static void parkUntil(long millis) {
    parkNanos(TimeUnit.MILLISECONDS.toNanos(millis - HostHooks.currentTimeMillis()));
  }

  /**
   * Gives each process its own pool for the tasks and time limits of {@link CompletableFuture}. It
   * has one worker, as the common pool has on a machine with one or two cores.
   */
  @Hook(kind = FIELD, of = "java/util/concurrent/CompletableFuture.ASYNC_POOL")
  public static Object asyncPool() {
    return VirtualProcess.current().own("async-pool", () -> new ForkJoinPool(1));
  }

  @Hook(kind = CALL, of = "java/lang/Runtime.addShutdownHook(Ljava/lang/Thread;)V")
  public static void addShutdownHook(Runtime runtime, Thread hook) {
    VirtualProcess.current().addShutdownHook(hook);
  }

  /** Ends the calling process. Does not return. */
  @Hook(kind = CALL, of = "java/lang/Runtime.halt(I)V")
  public static void halt(Runtime runtime, int status) {
    VirtualThread self = Objects.requireNonNull(Scheduler.self());
    self.process.kill();
    Scheduler.await(self, Scheduler.FOREVER);
  }
}
