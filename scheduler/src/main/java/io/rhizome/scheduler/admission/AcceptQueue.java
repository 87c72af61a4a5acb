// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds a port's new connections until its event loops have time for them.
 *
 * <p>A client of HTTP/1.1 opens another connection for each request that finds all its others busy.
 * A slow node therefore gets more connections, each of which costs about as much as a request. If
 * the loops took them all, they would soon work only for clients that have left. So only a few
 * connections are set up at a time, and the open ones stay fast. That window widens while the loops
 * are prompt, so that a node which can afford to answer all clients does so, if only through its
 * {@link LoopShedder}.
 *
 * <p>The queue is served in order, unless it is long and still grows. The newest and the oldest
 * connection then take turns: the newest is served while its client still waits, and the oldest is
 * rejected if it is overdue. A burst that fits into the queue is served whole.
 *
 * <pre>
 * state     event                                                     next
 * CALM      the queue is long, and its oldest has waited an interval  LATE
 * LATE      that no longer holds                                      CALM
 * LATE      after another interval, the queue is longer or full       SHEDDING
 * SHEDDING  the queue is empty                                        CALM
 * </pre>
 *
 * <p>Not thread-safe.
 *
 * @param <T> a connection
 */
public final class AcceptQueue<T> {
  /** The number of waiting connections that never counts as overload. */
  static final int MIN_BACKLOG = 256;

  private static final long INTERVAL_NANOS = 500_000_000L;
  private static final long OVERDUE_NANOS = 2 * INTERVAL_NANOS;

  /** Allows for the delay at which a {@link LoopShedder} holds a loop with standard requests. */
  private static final long PROMPT_NANOS = 200_000_000L;

  /** Bounds the work that a loop which suddenly slows down may have been given. */
  private static final int MAX_WIDENING = 8;

  private final Deque<Waiting<T>> waiting = new ArrayDeque<>();
  private final int maxWaiting;
  private final int minWindow;
  private final Predicate<T> closeIfAbandoned;
  private State state = State.CALM;

  /** Grows by about one for each window of prompt set-ups, as TCP's does. */
  private double window;

  private int inSetUp;
  private boolean tookNewest;

  /** If LATE, the start of the present interval. */
  private long sinceNanos;

  /** If LATE, the length of the queue at that time. */
  private int firstLength;

  private enum State {
    CALM,
    LATE,
    SHEDDING
  }

  private record Waiting<T>(T connection, long sinceNanos) {}

  /**
   * A connection whose turn has come.
   *
   * @param overdue true if the port should reject its request, and close it
   */
  public record Turn<T>(T connection, boolean overdue) {}

  /**
   * Creates an empty queue.
   *
   * @param minWindow the connections that may always be in their set-up at once
   * @param closeIfAbandoned closes a connection and returns true if its client has left
   */
  public AcceptQueue(int maxWaiting, int minWindow, Predicate<T> closeIfAbandoned) {
    this.maxWaiting = maxWaiting;
    this.minWindow = minWindow;
    this.window = minWindow;
    this.closeIfAbandoned = closeIfAbandoned;
  }

  /** Adds a new connection. The port must stop accepting while the queue {@link #isFull}. */
  public void add(T connection, long nowNanos) {
    waiting.addLast(new Waiting<>(connection, nowNanos));
  }

  public boolean isFull() {
    return waiting.size() >= maxWaiting;
  }

  /** Returns the next connection to set up, or null. End its turn with {@link #onSetUp}. */
  public @Nullable Turn<T> poll(long nowNanos) {
    while (state == State.SHEDDING
        && !waiting.isEmpty()
        && closeIfAbandoned.test(waiting.getFirst().connection())) {
      waiting.removeFirst();
    }
    judge(nowNanos);
    if (waiting.isEmpty() || inSetUp >= (int) window) {
      return null;
    }
    inSetUp++;
    boolean shedding = state == State.SHEDDING;
    tookNewest = shedding && !tookNewest;
    if (tookNewest) {
      return new Turn<>(waiting.removeLast().connection(), false);
    }
    boolean overdue = shedding && longestWaitNanos(nowNanos) >= OVERDUE_NANOS;
    return new Turn<>(waiting.removeFirst().connection(), overdue);
  }

  /** Ends the turn of a connection that has closed before its set-up. */
  public void onSkipped() {
    inSetUp--;
  }

  /** Records that an event loop has set up a connection, and has attended to its others since. */
  public void onSetUp(long tookNanos) {
    inSetUp--;
    boolean widens = tookNanos < PROMPT_NANOS && !waiting.isEmpty();
    window = widens ? Math.min(window + 1 / window, MAX_WIDENING * minWindow) : minWindow;
  }

  /** Removes and returns all waiting connections. */
  public List<T> removeAll() {
    List<T> all = waiting.stream().map(Waiting::connection).toList();
    waiting.clear();
    return all;
  }

  private void judge(long nowNanos) {
    if (state == State.SHEDDING && !waiting.isEmpty()) {
      return;
    }
    if (waiting.size() <= MIN_BACKLOG || longestWaitNanos(nowNanos) < INTERVAL_NANOS) {
      state = State.CALM;
    } else if (state == State.CALM || nowNanos - sinceNanos >= INTERVAL_NANOS) {
      boolean grows = state == State.LATE && (waiting.size() > firstLength || isFull());
      state = grows ? State.SHEDDING : State.LATE;
      sinceNanos = nowNanos;
      firstLength = waiting.size();
    }
  }

  private long longestWaitNanos(long nowNanos) {
    return nowNanos - waiting.getFirst().sinceNanos();
  }
}
