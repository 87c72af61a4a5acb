// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import java.io.IOException;
import java.time.Duration;

/**
 * One storm of real processes. Its seed fixes the faults and their order, but not the nodes' keys,
 * the clients' choices or any timing.
 *
 * <p>Limits:
 *
 * <ul>
 *   <li>No node starts on a full disk or under a wrong clock, and none changes its address.
 *   <li>A stream that has begun may end with an error during a fault. Its text must be right.
 *   <li>No problem is expected for a thin link or a NAT that forgets.
 *   <li>Only the remedy of {@code node-paused} is run as it is printed. The other faults end as
 *       their remedies describe in words, such as by freeing the disk.
 * </ul>
 */
final class Storm {
  /** No job expires, so all of them are checked at the end. */
  private static final Duration JOB_RETENTION = Duration.ofDays(7);

  private Storm() {}

  /** Runs a storm whose last round of faults begins within the given time. */
  static Readings run(Checkout checkout, long seed, Duration length)
      throws IOException, InterruptedException {
    return Trial.run(
        checkout,
        "seed-" + seed,
        seed % 2 == 0 ? StormMesh.Purpose.STORM_OF_ONE_RELEASE : StormMesh.Purpose.STORM,
        JOB_RETENTION,
        (mesh, workload, history) -> {
          workload.startRolloutAfter(length.dividedBy(4));
          new Nemesis(mesh, history).run(new StormPlan(seed), length);
          return new Readings()
              .with("faults", History.select(history.events(), Event.Fault.class).size());
        });
  }
}
