// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariants;

import java.time.Duration;
import java.util.Optional;

/** What a storm's driver knows of one request. Its {@code toString} is the evidence. */
public interface EndedRequest {
  /** Returns the time that the request took, unless a fault of its entry excuses any delay. */
  Optional<Duration> took();

  /** Returns whether the client got an answer that the model would not give. */
  boolean isWrong();

  /** Returns whether the request was at a node that its policy forbids. */
  boolean leftItsZone();

  /** If the request failed, describes a holder that its entry could reach all the time. */
  Optional<String> missedHolder();

  /**
   * Reports the invariants that the request breaks.
   *
   * @param limit its deadline, and the time in which an error reaches the client
   */
  default void judge(Duration limit, Violations violations) {
    took()
        .filter(time -> time.compareTo(limit) > 0)
        .ifPresent(time -> violations.add(Invariant.DEADLINE, this + " after " + time));
    if (isWrong()) {
      violations.add(Invariant.RIGHT_ANSWER, this);
    }
    if (leftItsZone()) {
      violations.add(Invariant.RESIDENCY, this);
    }
    missedHolder()
        .ifPresent(
            holder -> violations.add(Invariant.HOLDER_IN_REACH, this + "; in reach: " + holder));
  }
}
