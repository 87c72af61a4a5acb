// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import io.rhizome.node.base.outbound.PostResponse;
import java.time.Duration;

/**
 * The result of sending one message.
 *
 * @param reason the answer of a receiver that did not take the message; holds no secret
 * @param pause the least time until the next message
 * @param tooLarge true for a refusal that a smaller message may avoid
 */
public record Receipt(Outcome outcome, String reason, Duration pause, boolean tooLarge) {
  public static final Receipt ACCEPTED = new Receipt(Outcome.ACCEPTED, "", Duration.ZERO);
  public static final Receipt SKIPPED = new Receipt(Outcome.SKIPPED, "", Duration.ZERO);

  /** The fate of a message. */
  public enum Outcome {
    ACCEPTED,
    /** The message was not sent, because the receiver does not need it any more. */
    SKIPPED,
    /** The receiver objects to this message, or to all messages. */
    REFUSED,
    /** The receiver is away or busy. */
    FAILED
  }

  public Receipt(Outcome outcome, String reason, Duration pause) {
    this(outcome, reason, pause, false);
  }

  public static Receipt refusedAsTooLarge(String reason) {
    return new Receipt(Outcome.REFUSED, reason, Duration.ZERO, true);
  }

  public static Receipt refused(String reason) {
    return new Receipt(Outcome.REFUSED, reason, Duration.ZERO);
  }

  /** Interprets an HTTP answer. A status of 4xx is a refusal, unless it asks for patience. */
  public static Receipt of(PostResponse answer) {
    if (answer.accepted()) {
      return ACCEPTED;
    }
    int status = answer.status();
    boolean refused =
        status / 100 == 4 && status != 408 && status != 429 && answer.retryAfter().isZero();
    return new Receipt(
        refused ? Outcome.REFUSED : Outcome.FAILED,
        "HTTP status " + status,
        answer.retryAfter(),
        refused && status == 413);
  }

  public boolean isAccepted() {
    return outcome == Outcome.ACCEPTED;
  }
}
