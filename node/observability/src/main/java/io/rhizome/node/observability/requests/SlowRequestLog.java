// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.requests;

import io.rhizome.node.protocol.RequestText;
import io.rhizome.text.Printable;
import io.rhizome.v1.RequestRecord;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Writes a line of the node's log for some slow requests: for ten at once, and then for one a
 * minute. A line names no tenant or key. Thread-safe.
 */
final class SlowRequestLog {
  static final int BURST = 10;
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Consumer<String> lines;

  /** The time by which the lines so far are paid for. */
  private long paidNanos;

  private long suppressed;

  SlowRequestLog(Consumer<String> lines, long nowNanos) {
    this.lines = lines;
    this.paidNanos = nowNanos;
  }

  void add(Supplier<RequestRecord> request, long nowNanos) {
    long before;
    synchronized (this) {
      long owedNanos = Math.max(0, paidNanos - nowNanos);
      if (owedNanos > (BURST - 1) * PAUSE_NANOS) {
        suppressed++;
        return;
      }
      paidNanos = nowNanos + owedNanos + PAUSE_NANOS;
      before = suppressed;
      suppressed = 0;
    }
    String others =
        before == 0
            ? ""
            : "; " + before + " before it were not logged, see `rhizome mesh requests`";
    lines.accept(Printable.escape(describe(request.get()) + others));
  }

  private static String describe(RequestRecord request) {
    return "slow request %sfor model %s %s %s: %s%s%s"
        .formatted(
            request.getId().isEmpty() ? "" : request.getId() + " ",
            RequestText.model(request),
            request.getFailure().isEmpty()
                ? "took"
                : "failed as " + request.getFailure() + " after",
            RequestText.duration(request.getTotalMicros()),
            RequestText.parts(request),
            request.getAttemptsList().stream()
                .map(attempt -> "; " + attempt.getNode() + " " + attempt.getOutcome())
                .distinct()
                .collect(Collectors.joining()),
            request.getTraceId().isEmpty() ? "" : "; trace " + request.getTraceId());
  }
}
