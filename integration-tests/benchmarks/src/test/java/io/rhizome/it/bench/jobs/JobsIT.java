// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import static io.rhizome.it.bench.ProcessCounters.niceness;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Checks on real nodes that accepted jobs finish despite crashes. */
final class JobsIT {
  private static final int ITEMS = 2_000;

  @Test
  void everyItemHasOneResultThoughANodeIsKilledAndThenAllAre() throws Exception {
    try (JobsMesh mesh = JobsMesh.onLoopback(Checkout.find(), 3)) {
      mesh.useQuickJit();
      mesh.start();
      assertThat(mesh.client(1).submit("night", ITEMS).getItems()).isEqualTo(ITEMS);
      mesh.awaitDone(1, "night", ITEMS / 4);
      assertThatJobsYield(mesh.pids().get(0));
      mesh.node(3).kill();
      mesh.awaitDone(1, "night", ITEMS / 2);
      mesh.killAll();
      mesh.start();
      mesh.awaitDone(2, "night", ITEMS);
      ResultCounts counts = mesh.client(3).check("night", ITEMS);
      assertThat(counts.results()).isEqualTo(ITEMS);
      assertThat(counts.duplicates()).isZero();
      assertThat(counts.lost()).isZero();
    }
  }

  /** Asserts that job threads, including Ignite's, run at a lower priority than requests. */
  private static void assertThatJobsYield(long pid) throws IOException {
    assertThat(niceness(pid, "jobs-0")).isEqualTo(10);
    assertThat(niceness(pid, "sys-stripe-0")).as("of Ignite").isEqualTo(10);
    assertThat(niceness(pid, "rhizome-io")).isZero();
  }
}
