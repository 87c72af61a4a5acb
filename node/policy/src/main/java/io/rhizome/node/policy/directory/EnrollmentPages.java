// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.mesh.v1.ListAdmissionsRequest;
import io.rhizome.mesh.v1.ListAdmissionsResponse;
import io.rhizome.node.policy.origins.FarEnrollments;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Fetches the enrollments of all far nodes for an operator's list. They stay for a while, so a
 * series of commands downloads them once, and a slow download outlasts the call that began it.
 * Thread-safe.
 */
final class EnrollmentPages {
  private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final FarEnrollments enrollments;
  private final Function<ListAdmissionsRequest, CompletableFuture<ListAdmissionsResponse>>
      directory;
  private final Executor blocking;
  private final LongSupplier nanoClock;
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
  private long usedNanos;
  private long fetchedEpoch;
  private long fetchedFloor;

  /** The version of the last enrollment that was fetched. */
  private volatile long after;

  EnrollmentPages(
      FarEnrollments enrollments,
      Function<ListAdmissionsRequest, CompletableFuture<ListAdmissionsResponse>> directory,
      Executor blocking,
      LongSupplier nanoClock) {
    this.enrollments = enrollments;
    this.directory = directory;
    this.blocking = blocking;
    this.nanoClock = nanoClock;
  }

  /** Fetches those that are missing. Fails if no directory answers. */
  synchronized CompletableFuture<Void> fetchAll() {
    usedNanos = nanoClock.getAsLong();
    if (running.isDone()) {
      long floor = enrollments.amendments().floor();
      if (floor != fetchedFloor) {
        // A new floor may outdate the enrollments that have not changed, too.
        fetchedFloor = floor;
        after = 0;
      }
      running = fetchRest();
    }
    return running.copy();
  }

  private CompletableFuture<Void> fetchRest() {
    return directory
        .apply(ListAdmissionsRequest.newBuilder().setAfter(after).build())
        .thenComposeAsync(
            page -> {
              long last = enrollments.addPage(page);
              boolean advances = last > after;
              after = Math.max(after, last);
              return advances && page.getMore()
                  ? fetchRest()
                  : CompletableFuture.completedFuture(null);
            },
            blocking);
  }

  /**
   * Drops the enrollments once nobody asks, or a recovery has outdated them. Call it every few
   * seconds.
   */
  synchronized void expire(long epoch) {
    if (running.isDone()
        && (epoch != fetchedEpoch || nanoClock.getAsLong() - usedNanos >= KEPT_NANOS)) {
      fetchedEpoch = epoch;
      after = 0;
      enrollments.dropPages();
    }
  }
}
