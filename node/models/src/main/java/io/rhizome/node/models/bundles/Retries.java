// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;

/** The failures of some steps, and the times of their next attempts. Thread-safe. */
final class Retries {
  private static final Backoff PAUSE_NANOS = new Backoff(1_000_000_000L, 600_000_000_000L);

  /** A step may fail once or twice while the site changes its gossip key. */
  private static final int QUIET_FAILURES = 3;

  private final LongSupplier nanoClock;
  private final Map<String, Failure> failures = new ConcurrentSkipListMap<>();

  private record Failure(int count, long dueNanos, Problem problem) {}

  Retries(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  boolean isDue(String step) {
    Failure last = failures.get(step);
    return last == null || nanoClock.getAsLong() - last.dueNanos() >= 0;
  }

  void onFailure(String step, String summary, String remedy) {
    Failure last = failures.get(step);
    int earlier = last == null ? 0 : last.count();
    failures.put(
        step,
        new Failure(
            earlier + 1,
            nanoClock.getAsLong() + PAUSE_NANOS.after(earlier),
            ProblemKind.BUNDLE_UNFINISHED.ofThisNode(summary, remedy)));
  }

  /** Forgets all other steps. */
  void retain(Collection<String> steps) {
    failures.keySet().retainAll(steps);
  }

  /** The problem of the first step that keeps failing. */
  Optional<Problem> problem() {
    return failures.values().stream()
        .filter(failure -> failure.count() > QUIET_FAILURES)
        .map(Failure::problem)
        .findFirst();
  }
}
