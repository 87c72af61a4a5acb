// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.Tracing;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Request;
import io.rhizome.text.Printable;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Logs one line per slow request with its queue, execution and remote times. The line contains no
 * inputs, outputs, tenants or keys. All nodes on the request's path log the same trace id.
 *
 * <p>Writes at most {@value #MAX_LINES_A_SECOND} lines a second; the next line reports how many
 * were suppressed.
 */
public final class SlowRequestLog implements Tracing {
  static final int MAX_LINES_A_SECOND = 10;

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_ATTEMPTS = 8;

  private final long thresholdNanos;
  private final Tracing traces;
  private final LongSupplier clock;
  private final Consumer<String> lines;
  private long secondNanos;
  private int written;
  private long suppressed;

  /**
   * Creates the log.
   *
   * @param threshold the minimum duration of a logged request
   * @param traces the delegate, which sees all requests and assigns trace ids
   * @param clock a nanosecond clock
   * @param lines receives each line
   */
  public SlowRequestLog(
      Duration threshold, Tracing traces, LongSupplier clock, Consumer<String> lines) {
    this.thresholdNanos = threshold.toNanos();
    this.traces = traces;
    this.clock = clock;
    this.lines = lines;
    this.secondNanos = clock.getAsLong();
  }

  @Override
  public Span arrived(Request request, @Nullable TraceContext caller) {
    String from = request.isEntering() ? "" : " from another node";
    return new TimedSpan(
        "request" + from + " for model " + request.model(), traces.arrived(request, caller), null);
  }

  private void write(String line, String traceId) {
    String suffix;
    synchronized (this) {
      long now = clock.getAsLong();
      if (now - secondNanos >= SECOND_NANOS) {
        secondNanos = now;
        written = 0;
      }
      if (written == MAX_LINES_A_SECOND) {
        suppressed++;
        return;
      }
      written++;
      suffix =
          suppressed == 0 ? "" : "; " + suppressed + " slow requests before it were not logged";
      suppressed = 0;
    }
    MDC.put("trace_id", traceId);
    try {
      lines.accept(Printable.escape(line) + "; trace " + traceId + suffix);
    } finally {
      MDC.remove("trace_id");
    }
  }

  private static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.1f ms", nanos / 1e6);
  }

  /** A request, or one attempt to answer it, here or at another node. */
  private final class TimedSpan implements Span {
    private final String subject;
    private final Span traced;
    private final @Nullable TimedSpan parent;
    private final long begunNanos = clock.getAsLong();
    private final List<TimedSpan> attempts = new CopyOnWriteArrayList<>();
    private volatile String details = "";
    private volatile @Nullable String outcome;

    TimedSpan(String subject, Span traced, @Nullable TimedSpan parent) {
      this.subject = subject;
      this.traced = traced;
      this.parent = parent;
    }

    private Span attempt(String place, Span tracedBelow) {
      TimedSpan attempt = new TimedSpan(place, tracedBelow, this);
      if (attempts.size() < MAX_ATTEMPTS) {
        attempts.add(attempt);
      }
      return attempt;
    }

    private void end(String how) {
      long nanos = clock.getAsLong() - begunNanos;
      if (outcome != null) {
        return;
      }
      outcome = how + millis(nanos);
      if (parent == null && nanos >= thresholdNanos) {
        String parts =
            attempts.stream().map(part -> "; " + part.text()).collect(Collectors.joining());
        write("slow " + text() + parts, traceId());
      }
    }

    private String text() {
      String known = outcome;
      return subject
          + (known == null
              ? " gave no answer for " + millis(clock.getAsLong() - begunNanos)
              : known)
          + details;
    }

    @Override
    public void times(long queueNanos, long computeNanos) {
      details = ": %s queue, %s model".formatted(millis(queueNanos), millis(computeNanos));
      traced.times(queueNanos, computeNanos);
    }

    @Override
    public void reported(HopReport report) {
      long network = Math.max(0, clock.getAsLong() - begunNanos - report.elapsedNanos());
      details =
          ": %s network, %s there; its queue is now %s long, a run takes %s"
              .formatted(
                  millis(network),
                  millis(report.elapsedNanos()),
                  millis(report.queueNanos()),
                  millis(report.serviceNanos()));
      traced.reported(report);
    }

    @Override
    public void end() {
      end(" took ");
      traced.end();
    }

    @Override
    public void fail(ServingError error) {
      end(" failed after ");
      traced.fail(error);
    }

    @Override
    public void fail(String why) {
      end(" failed after ");
      traced.fail(why);
    }

    @Override
    public Span forward(String peer) {
      return attempt(peer, traced.forward(peer));
    }

    @Override
    public Span run() {
      return attempt("the run here", traced.run());
    }

    @Override
    public String traceId() {
      return traced.traceId();
    }

    @Override
    public boolean isRecorded() {
      return traced.isRecorded();
    }

    @Override
    public void decided(Explanation why, Function<NodeId, String> names) {
      traced.decided(why, names);
    }

    @Override
    public TraceContext context() {
      return traced.context();
    }
  }
}
