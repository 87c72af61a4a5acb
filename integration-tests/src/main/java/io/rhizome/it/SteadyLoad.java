// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import io.grpc.StatusRuntimeException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import org.awaitility.Awaitility;

/**
 * Closed-loop clients that classify digits without retries and compare each response with
 * PyTorch's. A short pause between requests leaves CPU time for the nodes. Closing waits for
 * requests in flight.
 */
public final class SteadyLoad implements AutoCloseable {
  /** The largest difference of a logit that still counts as the same answer. */
  public static final double TOLERANCE = 1e-5;

  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final int FAILURES_KEPT = 20;
  private static final Duration PAUSE = Duration.ofMillis(5);

  private final Digits digits;
  private final Load load = new Load();

  /** Creates a load with no clients. */
  public SteadyLoad(Digits digits) {
    this.digits = digits;
  }

  /**
   * Starts client threads that send to one entry node.
   *
   * @param endAtFailure true to stop each thread at its first failure, for a node that will be
   *     killed
   */
  public Entry enter(PublicPortClient client, int clients, boolean endAtFailure) {
    Entry entry = new Entry(client);
    for (int i = 0; i < clients; i++) {
      load.add(PAUSE, number -> entry.ask(digits, number % digits.size()) || !endAtFailure);
    }
    return entry;
  }

  /**
   * Waits until each entry has {@code more} additional responses or a failure. The caller must
   * check for failures.
   */
  public static void awaitAnswers(List<Entry> entries, long more, Duration limit) {
    Map<Entry, Long> goals = new LinkedHashMap<>();
    entries.forEach(entry -> goals.put(entry, entry.answered() + more));
    Awaitility.await("more answers")
        .atMost(limit)
        .until(() ->
            goals.entrySet().stream()
                .allMatch(goal ->
                    goal.getKey().answered() >= goal.getValue() || goal.getKey().failed() > 0));
  }

  /** Stops the clients and waits for their last responses. Returns early if interrupted. */
  @Override
  public void close() {
    load.close();
  }

  /** The request statistics of one entry node. Thread-safe. */
  public static final class Entry {
    private final PublicPortClient client;
    private final AtomicLong answered = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final LongAccumulator slowestNanos = new LongAccumulator(Math::max, 0);
    private final ConcurrentSkipListMap<String, LongAdder> paths = new ConcurrentSkipListMap<>();
    private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();

    private Entry(PublicPortClient client) {
      this.client = client;
    }

    private boolean ask(Digits digits, int i) {
      long start = System.nanoTime();
      try {
        ModelInferResponse answer = client.infer(digits.rawRequest(i), DEADLINE);
        slowestNanos.accumulate(System.nanoTime() - start);
        double difference = digits.difference(i, answer);
        if (difference > TOLERANCE) {
          fail("image " + i + " answered " + difference + " away from PyTorch's logits");
          return false;
        }
        answered.incrementAndGet();
        paths.computeIfAbsent(InferResponses.path(answer), path -> new LongAdder()).increment();
        return true;
      } catch (StatusRuntimeException e) {
        fail(e.getStatus().toString());
        return false;
      }
    }

    private void fail(String reason) {
      if (failed.incrementAndGet() <= FAILURES_KEPT) {
        failures.add(reason);
      }
    }

    /** Returns the number of correct responses. */
    public long answered() {
      return answered.get();
    }

    /** Returns the number of errors and incorrect responses. */
    public long failed() {
      return failed.get();
    }

    /** Returns the highest latency. */
    public Duration slowest() {
      return Duration.ofNanos(slowestNanos.get());
    }

    /** Returns the response count per path. */
    public SortedMap<String, Long> paths() {
      SortedMap<String, Long> counts = new TreeMap<>();
      paths.forEach((path, count) -> counts.put(path, count.sum()));
      return counts;
    }

    /** Returns the reasons for the first few failures. */
    public List<String> failures() {
      return List.copyOf(failures);
    }
  }
}
