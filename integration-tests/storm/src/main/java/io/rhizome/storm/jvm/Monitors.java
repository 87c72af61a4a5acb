// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import static io.rhizome.storm.jvm.Hook.Kind.CALL;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Takes the place of {@code synchronized}, {@code wait} and {@code notify} outside the JDK. A real
 * monitor would block the running thread without passing on its turn. Only a thread that waited
 * while it held a monitor can be in another's way, so only those are searched.
 */
public final class Monitors {
  private static final List<VirtualThread> HOLDERS = new ArrayList<>();
  private static final List<VirtualThread> BLOCKED = new ArrayList<>();
  private static final List<Waiter> WAITERS = new ArrayList<>();

  private static final class Waiter {
    final VirtualThread thread;
    final Object monitor;

    Waiter(VirtualThread thread, Object monitor) {
      this.thread = thread;
      this.monitor = monitor;
    }
  }

  private Monitors() {}

  /** Takes the place of the instruction {@code monitorenter}. */
  public static void enter(Object monitor) {
    VirtualThread self = Scheduler.self();
    if (self != null) {
      while (!HOLDERS.isEmpty() && HOLDERS.stream().anyMatch(other -> holds(other, monitor))) {
        BLOCKED.add(self);
        Scheduler.await(self, Scheduler.FOREVER);
      }
      self.monitors.add(monitor);
    }
  }

  /** Takes the place of the instruction {@code monitorexit}. */
  public static void exit(Object monitor) {
    VirtualThread self = Scheduler.self();
    if (self != null) {
      self.monitors.remove(lastEntry(self, monitor));
      wakeBlocked();
    }
  }

  /** Ends a synchronized method, whose monitor is the last that the thread has entered. */
  public static void exitLast() {
    VirtualThread self = Scheduler.self();
    if (self != null) {
      self.monitors.removeLast();
      wakeBlocked();
    }
  }

  @Hook(kind = CALL, of = "java/lang/Thread.holdsLock(Ljava/lang/Object;)Z")
  public static boolean holdsLock(Object monitor) {
    return holds(Objects.requireNonNull(Scheduler.self()), monitor);
  }

  @Hook(kind = CALL, of = "java/lang/Object.wait()V")
  public static void await(Object monitor) throws InterruptedException {
    awaitNanos(monitor, Scheduler.FOREVER);
  }

  @Hook(kind = CALL, of = "java/lang/Object.wait(J)V")
  public static void await(Object monitor, long millis) throws InterruptedException {
    await(monitor, millis, 0);
  }

  @Hook(kind = CALL, of = "java/lang/Object.wait(JI)V")
  public static void await(Object monitor, long millis, int nanos) throws InterruptedException {
    long total = TimeUnit.MILLISECONDS.toNanos(millis + Integer.signum(nanos));
    awaitNanos(monitor, total == 0 ? Scheduler.FOREVER : total);
  }

  @Hook(kind = CALL, of = "java/util/concurrent/TimeUnit.timedWait(Ljava/lang/Object;J)V")
  public static void timedWait(TimeUnit unit, Object monitor, long time)
      throws InterruptedException {
    if (time > 0) {
      awaitNanos(monitor, unit.toNanos(time));
    }
  }

  private static void awaitNanos(Object monitor, long nanos) throws InterruptedException {
    VirtualThread self = Objects.requireNonNull(Scheduler.self());
    List<Object> held = List.copyOf(self.monitors);
    while (holds(self, monitor)) {
      exit(monitor);
    }
    Waiter waiter = new Waiter(self, monitor);
    WAITERS.add(waiter);
    try {
      ThreadHooks.awaitCondition(self, nanos, () -> !WAITERS.contains(waiter));
    } finally {
      WAITERS.remove(waiter);
      enter(monitor);
      // Restores the number and the order of the entries.
      self.monitors.clear();
      self.monitors.addAll(held);
    }
  }

  @Hook(kind = CALL, of = "java/lang/Object.notify()V")
  public static void signal(Object monitor) {
    signal(monitor, 1);
  }

  @SuppressWarnings("ReferenceEquality") // A monitor is an identity.
  private static void signal(Object monitor, int most) {
    for (Waiter waiter : WAITERS.stream().filter(w -> w.monitor == monitor).limit(most).toList()) {
      WAITERS.remove(waiter);
      Scheduler.wake(waiter.thread);
    }
  }

  @Hook(kind = CALL, of = "java/lang/Object.notifyAll()V")
  public static void signalAll(Object monitor) {
    signal(monitor, Integer.MAX_VALUE);
  }

  static void onLeave(VirtualThread thread) {
    if (!thread.monitors.isEmpty() && thread.process.isAlive()) {
      HOLDERS.add(thread);
    }
  }

  static void onReturn(VirtualThread thread) {
    HOLDERS.remove(thread);
  }

  /** Frees the monitors of a process, because those of static fields are shared with the others. */
  static void onEnd(VirtualProcess process) {
    HOLDERS.removeIf(thread -> thread.process.equals(process));
    WAITERS.removeIf(waiter -> waiter.thread.process.equals(process));
    wakeBlocked();
  }

  private static void wakeBlocked() {
    if (!BLOCKED.isEmpty()) {
      BLOCKED.forEach(Scheduler::wake);
      BLOCKED.clear();
    }
  }

  private static boolean holds(VirtualThread thread, Object monitor) {
    return lastEntry(thread, monitor) >= 0;
  }

  @SuppressWarnings("ReferenceEquality") // A monitor is an identity.
  private static int lastEntry(VirtualThread thread, Object monitor) {
    int entry = thread.monitors.size() - 1;
    while (entry >= 0 && thread.monitors.get(entry) != monitor) {
      entry--;
    }
    return entry;
  }
}
