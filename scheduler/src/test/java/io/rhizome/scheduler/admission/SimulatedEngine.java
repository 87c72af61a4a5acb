// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * An engine behind {@link Admission} and {@link EngineSlots}, under virtual time. It runs a number
 * of requests at once and queues the others. Requests that are sent together arrive in any order.
 */
final class SimulatedEngine {
  static final long SECOND = 1_000_000_000L;
  private static final int MAX_TRANSIT_NANOS = 2_000_000;

  /** The run times of requests, in seconds. */
  enum Lengths {
    EQUAL,
    SIMILAR,
    EXPONENTIAL,
    SHORT_AND_LONG;

    double seconds(Random random) {
      return switch (this) {
        case EQUAL -> 1 + random.nextDouble() / 100;
        case SIMILAR -> 0.5 + random.nextDouble();
        case EXPONENTIAL -> 0.02 + random.nextExponential();
        case SHORT_AND_LONG -> (random.nextInt(10) == 0 ? 7 : 0.3) + random.nextDouble() / 10;
      };
    }
  }

  /** A request, and what happened to it. */
  static final class Call {
    boolean sent;
    boolean started;

    /**
     * The requests that the engine started between this one's arrival at the node and its start.
     */
    int startedAhead;

    private Runnable onEnd = () -> {};
  }

  final EngineSlots slots = new EngineSlots();
  final Admission<Call> admission = new Admission<>(slots, 512);
  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private final Deque<Runnable> ownQueue = new ArrayDeque<>();
  private final Random random;
  private final boolean streamed;
  int capacity;
  Lengths lengths;

  /** The part of its run time that each other running request adds to a request. */
  double slowdown;

  int answered;
  private int running;
  private int starts;

  SimulatedEngine(int capacity, Lengths lengths, boolean streamed, long seed) {
    this.capacity = capacity;
    this.lengths = lengths;
    this.streamed = streamed;
    this.random = new Random(seed * 0x9E3779B97F4A7C15L);
  }

  Call offer(String tenant, Priority priority) {
    Call call = new Call();
    call.startedAhead = -starts;
    apply(admission.offer(nowNanos(), new Ticket<>("m", tenant, priority, Long.MAX_VALUE, call)));
    return call;
  }

  List<Call> burst(int count, String tenant, Priority priority) {
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(offer(tenant, priority));
    }
    return calls;
  }

  /** Starts clients that each send the next request when the last one is answered. */
  void keepBusy(int clients, String tenant, Priority priority) {
    for (int i = 0; i < clients; i++) {
      offer(tenant, priority).onEnd = () -> keepBusy(1, tenant, priority);
    }
  }

  long nowNanos() {
    return time.nowNanos();
  }

  void runUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      if (!events.runNext(Long.MAX_VALUE)) {
        throw new AssertionError("the engine is idle, and the condition does not hold");
      }
    }
  }

  void runFor(double seconds) {
    events.runUntil(nowNanos() + (long) (seconds * SECOND));
  }

  void drain() {
    while (events.runNext(Long.MAX_VALUE)) {
      // Each event may schedule others.
    }
  }

  private void after(long nanos, Runnable action) {
    events.at(nowNanos() + nanos, action);
  }

  private void apply(Admission.Change<Call> change) {
    for (Ticket<Call> ticket : change.run()) {
      ticket.work().sent = true;
      EngineSlots.Sent sent = slots.onSent(nowNanos());
      after(
          random.nextInt(MAX_TRANSIT_NANOS),
          () -> {
            ownQueue.add(() -> start(ticket, sent));
            fill();
          });
    }
  }

  private void fill() {
    while (running < capacity && !ownQueue.isEmpty()) {
      ownQueue.remove().run();
    }
  }

  private void start(Ticket<Call> ticket, EngineSlots.Sent sent) {
    ticket.work().started = true;
    ticket.work().startedAhead += starts++;
    long nanos = (long) (lengths.seconds(random) * (1 + slowdown * running++) * SECOND);
    after(
        streamed ? Math.min(nanos, SECOND / 20) : nanos,
        () -> {
          slots.onFirstByte(nowNanos(), sent);
          apply(admission.onLimitChanged(nowNanos()));
        });
    after(
        nanos,
        () -> {
          running--;
          answered++;
          fill();
          slots.onAnswered(nowNanos(), sent);
          apply(admission.onEnd(nowNanos(), ticket, nanos));
          ticket.work().onEnd.run();
        });
  }
}
