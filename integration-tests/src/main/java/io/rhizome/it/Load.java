// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntToLongFunction;

/**
 * The load generator of all tests and benchmarks. It decides when requests are sent, and knows when
 * they have ended. Its clients decide what is sent, and keep their own readings. Thread-safe.
 */
public final class Load implements AutoCloseable {
  /** The longest wait of {@link #close}, which is above the deadline of any client's request. */
  private static final Duration CLOSE_LIMIT = Duration.ofMinutes(5);

  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Set<Turn> pausing = ConcurrentHashMap.newKeySet();
  private int running;

  /** A client that waits for each answer, on a thread of its own. */
  public interface BlockingClient {
    /** Sends the client's request of this number, from 0. Returns false to send no more. */
    boolean send(int number) throws InterruptedException;
  }

  /** A client that keeps one request in flight without a thread. */
  public interface Client {
    /** Sends a request, and calls one method of the turn once it has ended. */
    void send(Turn turn);

    /** Runs the task that ends a pause. */
    default void schedule(Runnable task, long delayNanos) {
      CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS).execute(task);
    }
  }

  /** Lets a {@link Client} go on after a request. */
  public final class Turn {
    private final Client client;

    private Turn(Client client) {
      this.client = client;
    }

    /** Sends the next request at once, on this thread. */
    public void next() {
      if (isStopping()) {
        leave();
      } else {
        client.send(this);
      }
    }

    /** Sends the next request after a pause, which a stop cuts short. */
    public void nextAfter(long pauseNanos) {
      pausing.add(this);
      if (isStopping()) {
        resume();
      } else {
        client.schedule(this::resume, pauseNanos);
      }
    }

    /** Sends no more requests. */
    public void leave() {
      count(-1);
    }

    private void resume() {
      if (pausing.remove(this)) {
        next();
      }
    }
  }

  /** Starts a client in a closed loop. Its first request is sent on this thread. */
  public void add(Client client) {
    count(1);
    new Turn(client).next();
  }

  /** Starts a client in a closed loop, with a pause after each answer. */
  public void add(Duration pause, BlockingClient client) {
    start(number -> number == 0 ? 0 : pause.toNanos(), client);
  }

  /** Starts a client whose requests are due at fixed times. A late one is sent at once. */
  public void addAtRate(long firstDueNanos, long periodNanos, BlockingClient client) {
    start(number -> firstDueNanos + number * periodNanos - System.nanoTime(), client);
  }

  private void start(IntToLongFunction pauseNanos, BlockingClient client) {
    count(1);
    Thread thread = new Thread(() -> run(pauseNanos, client), "load");
    thread.setDaemon(true);
    thread.start();
  }

  private void run(IntToLongFunction pauseNanos, BlockingClient client) {
    try {
      int number = 0;
      while (!stopping.await(pauseNanos.applyAsLong(number), TimeUnit.NANOSECONDS)
          && client.send(number)) {
        number++;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      count(-1);
    }
  }

  /**
   * Waits until a request of an open loop is due, whatever became of earlier ones.
   *
   * @return the action that the caller runs once the request has ended
   */
  public Runnable beginAt(long dueNanos) {
    for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
    count(1);
    return () -> count(-1);
  }

  private synchronized void count(int change) {
    running += change;
    if (running == 0) {
      notifyAll();
    }
  }

  private boolean isStopping() {
    return stopping.getCount() == 0;
  }

  /** Lets no client begin another request. Does not wait. */
  public void stop() {
    stopping.countDown();
    pausing.forEach(Turn::resume);
  }

  /** Waits for all clients and requests to end, and returns the number of those that did not. */
  public synchronized int awaitEnd(Duration limit) throws InterruptedException {
    long endNanos = System.nanoTime() + limit.toNanos();
    while (running > 0 && endNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
    return running;
  }

  /** Stops, and waits for the requests in flight. Throws if one does not end within the limit. */
  public void finish(Duration limit) throws InterruptedException {
    stop();
    int left = awaitEnd(limit);
    if (left > 0) {
      throw new IllegalStateException(left + " requests did not end within " + limit);
    }
  }

  /** Like {@link #finish}, but returns early if this thread is interrupted. */
  @Override
  public void close() {
    try {
      finish(CLOSE_LIMIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
