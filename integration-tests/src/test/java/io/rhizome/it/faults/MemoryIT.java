// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Load;
import io.rhizome.it.LocalMesh;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Tests a node with the default heap under maximum-size requests and responses for five minutes.
 */
final class MemoryIT {
  private static final int CLIENTS = 64;
  private static final int JOB_ITEMS = 3;
  private static final Duration LOAD = Duration.ofMinutes(5);
  private static final Duration SETUP_LIMIT = Duration.ofMinutes(2);
  private static final Duration LONGEST_GAP = Duration.ofSeconds(10);
  private static final Set<String> ANSWERS = Set.of("200", "OK");
  private static final Set<String> EXPECTED =
      Set.of("200", "413", "429", "504", "OK", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED");

  private final ConcurrentSkipListMap<String, AtomicInteger> ends = new ConcurrentSkipListMap<>();
  private final AtomicLong lastAnswer = new AtomicLong();
  private final AtomicLong longestGap = new AtomicLong();

  @Test
  @EnabledIfSystemProperty(
      named = "rhizome.nightly",
      matches = "true",
      disabledReason = "takes five minutes on an idle machine: mvn -Pnightly verify")
  void aNodeLivesAndAnswersWhateverItsClientsSend() throws Exception {
    try (LocalMesh mesh = LocalMesh.create(Checkout.find(), 1)) {
      mesh.startAll();
      mesh.pushBuiltIn(1, "echo");
      LargeCalls calls = new LargeCalls(mesh.node(1), mesh.client(1).channel());
      Awaitility.await("the store of jobs to open")
          .atMost(SETUP_LIMIT)
          .until(() -> calls.submit("large", JOB_ITEMS).equals("200"));
      Awaitility.await("the results of a job")
          .atMost(SETUP_LIMIT)
          .untilAsserted(() -> assertThat(calls.done("large")).isEqualTo(JOB_ITEMS));

      loadFrom(kinds(calls));

      System.out.printf(
          "%d clients for %d s: %s; longest time without an answer: %d ms%n",
          CLIENTS, LOAD.toSeconds(), ends, TimeUnit.NANOSECONDS.toMillis(longestGap.get()));
      assertThat(mesh.node(1).isAlive()).as(mesh.node(1).logTail()).isTrue();
      assertThat(EXPECTED).containsAll(statuses());
      assertThat(Duration.ofNanos(longestGap.get())).isLessThan(LONGEST_GAP);
    }
  }

  private List<String> statuses() {
    return ends.keySet().stream().map(end -> end.substring(end.indexOf(' ') + 1)).toList();
  }

  /** A named call. */
  private record Kind(String name, Callable<String> call) {}

  private static List<Kind> kinds(LargeCalls calls) {
    AtomicInteger uploads = new AtomicInteger();
    return List.of(
        new Kind("infer", calls::inferWithJsonAnswer),
        new Kind("infer-json", calls::inferInJson),
        new Kind("results", () -> calls.results("large")),
        new Kind("results-grpc", () -> calls.resultsInBinary("large")),
        new Kind("upload", () -> calls.upload("upload-" + uploads.incrementAndGet())),
        new Kind("half", calls::half),
        new Kind("unfinished-infer", calls::unfinishedInfer),
        new Kind("unfinished-query", calls::unfinishedQuery));
  }

  private void loadFrom(List<Kind> kinds) throws Exception {
    long end = System.nanoTime() + LOAD.toNanos();
    lastAnswer.set(System.nanoTime());
    try (Load load = new Load()) {
      for (int i = 0; i < CLIENTS; i++) {
        Kind kind = kinds.get(i % kinds.size());
        load.add(
            Duration.ZERO,
            number -> {
              call(kind);
              return System.nanoTime() - end < 0;
            });
      }
      assertThat(load.awaitEnd(LOAD.multipliedBy(2))).as("clients that did not end").isZero();
    }
  }

  private void call(Kind kind) {
    String status;
    try {
      status = kind.call().call();
    } catch (Exception e) {
      status = e.toString();
    }
    ends.computeIfAbsent(kind.name() + " " + status, key -> new AtomicInteger()).incrementAndGet();
    long now = System.nanoTime();
    if (ANSWERS.contains(status)) {
      longestGap.accumulateAndGet(now - lastAnswer.getAndSet(now), Math::max);
    }
  }
}
