// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import static io.rhizome.it.bench.resources.ProcessCounters.niceness;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Checks on real nodes that accepted jobs finish despite crashes, and outlast a closing of the
 * store.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: mvn -Pnightly verify")
final class JobsIT {
  private static final int ITEMS = 2_000;
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @Test
  void everyItemHasOneResultThoughANodeIsKilledAndThenAllAre() throws Exception {
    try (JobsMesh mesh = JobsMesh.onLoopback(Checkout.find(), 3)) {
      mesh.mesh().useQuickJit();
      mesh.start();
      assertThat(mesh.client(1).submit("night", ITEMS).getItems()).isEqualTo(ITEMS);
      mesh.awaitDone(1, "night", ITEMS / 4);
      assertThatJobsYield(mesh.mesh().pids().get(0));
      mesh.node(3).kill();
      mesh.awaitDone(1, "night", ITEMS / 2);
      mesh.mesh().killAll();
      mesh.start();
      mesh.awaitDone(2, "night", ITEMS);
      assertThatEachItemHasOneResult(mesh.client(3), "night", ITEMS);

      assertThatTheStoreClosesAndOpensAgain(mesh);
    }
  }

  private static void assertThatTheStoreClosesAndOpensAgain(JobsMesh mesh) throws Exception {
    // Lists are polled meanwhile, as a console does.
    Awaitility.await("the store to close")
        .atMost(LIMIT)
        .pollInterval(Duration.ofSeconds(2))
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> mesh.client(1).done(LIMIT) > ITEMS && !hasStoreThreads(mesh));

    mesh.node(2).kill();
    mesh.launch(2);
    mesh.node(2).awaitReady(LIMIT);
    mesh.awaitDone(2, "night", ITEMS);
    mesh.awaitModel();
    assertThat(hasStoreThreads(mesh)).as("after a restart").isFalse();

    assertThatEachItemHasOneResult(mesh.client(2), "night", ITEMS);
    assertThat(mesh.client(2).submit("morning", ITEMS / 10).getItems()).isEqualTo(ITEMS / 10);
    mesh.awaitDone(3, "morning", ITEMS / 10);
    assertThatEachItemHasOneResult(mesh.client(1), "morning", ITEMS / 10);
  }

  private static boolean hasStoreThreads(JobsMesh mesh) throws IOException {
    for (long pid : mesh.mesh().pids()) {
      for (String name : List.of("jobs-site", "jobs-0", "sys-stripe", "ignite-")) {
        if (hasThread(pid, name)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean hasThread(long pid, String name) throws IOException {
    try {
      niceness(pid, name);
      return true;
    } catch (IllegalArgumentException noSuchThread) {
      return false;
    }
  }

  private static void assertThatEachItemHasOneResult(JobClient client, String job, int items) {
    ResultCounts counts = client.check(job, items);
    assertThat(counts.results()).isEqualTo(items);
    assertThat(counts.duplicates()).isZero();
    assertThat(counts.lost()).isZero();
  }

  /** Asserts that job threads, including Ignite's, run at a lower priority than requests. */
  private static void assertThatJobsYield(long pid) throws IOException {
    assertThat(niceness(pid, "jobs-0")).isEqualTo(10);
    assertThat(niceness(pid, "sys-stripe-0")).as("of Ignite").isEqualTo(10);
    assertThat(niceness(pid, "rhizome-io")).isZero();
  }
}
