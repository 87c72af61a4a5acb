// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.util.List;
import java.util.Map;

/** An entry of a {@link History}. Times are milliseconds since the history began. */
sealed interface Event {
  /** A fault, from its start until its end was complete, such as a node being ready again. */
  record Fault(String what, long beginMillis, long endMillis, Impact impact) implements Event {}

  /** The way in which a request ended. */
  enum Outcome {
    ANSWERED,
    FAILED,
    /** A stream ended with an error after it had begun. */
    BROKE_OFF,
    WRONG
  }

  /**
   * A request for a model.
   *
   * @param holder the host that answered, or empty
   * @param detail the response, unless it was right
   */
  record Request(
      String entry,
      String model,
      long beginMillis,
      long endMillis,
      Outcome outcome,
      String holder,
      String detail)
      implements Event {}

  /**
   * The oldest version that answered a request or a job for {@link Layout#PLACED_MODEL}.
   *
   * @param entries the hosts that may have chosen the version
   */
  record Version(String asker, List<String> entries, long beginMillis, long endMillis, int version)
      implements Event {}

  /** A node showed the rollout as completed. */
  record Completed(String host, long shownMillis) implements Event {}

  /** An acknowledged write of policy. The values of one document only grow. */
  record Write(String host, String document, int value, long version, long endMillis)
      implements Event {}

  /** A write of policy that was not acknowledged, and may or may not have been committed. */
  record FailedWrite(String host, long beginMillis, long endMillis, String error)
      implements Event {}

  /**
   * The policy that a node showed.
   *
   * @param values the value of each document that {@link Write}s change
   * @param ledTerm the epoch and term that the node led, or empty
   * @param votes whether the node said that it had a vote
   */
  record Read(
      String host,
      long beginMillis,
      long endMillis,
      long version,
      Map<String, Integer> values,
      String ledTerm,
      boolean votes)
      implements Event {}

  /** An error or a stack trace, at the time when it was found in a node's log. */
  record LoggedError(String host, long foundMillis, String line) implements Event {}

  /** Something that only a reader of the history needs. */
  record Note(String text) implements Event {}

  /** A broken promise. */
  record Violation(String invariant, String evidence) implements Event {}
}
