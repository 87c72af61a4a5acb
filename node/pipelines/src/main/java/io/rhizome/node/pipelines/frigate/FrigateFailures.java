// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports failed frames, because Frigate takes them for frames without objects. Thread-safe. */
final class FrigateFailures {
  private static final Logger log = LoggerFactory.getLogger(FrigateFailures.class);

  /** A failure is a problem for this long, and the log gets one line in this time. */
  private static final long PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

  private final LongSupplier nanoTime;
  private String latest = "";
  private long failedNanos;
  private long loggedNanos;

  FrigateFailures(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  synchronized void record(String reason) {
    failedNanos = nanoTime.getAsLong();
    if (latest.isEmpty() || failedNanos - loggedNanos >= PERIOD_NANOS) {
      loggedNanos = failedNanos;
      log.warn("a frame from Frigate got no detections: {}", reason);
    }
    latest = reason;
  }

  synchronized List<Problem> problems() {
    if (latest.isEmpty() || nanoTime.getAsLong() - failedNanos >= PERIOD_NANOS) {
      return List.of();
    }
    return List.of(
        ProblemKind.FRIGATE_FAILING.ofThisNode(
            "a frame from Frigate got no detections: " + latest,
            "check the model that 'frigate.model' names, the secret 'frigate-key', and Frigate's 'model' section"));
  }
}
