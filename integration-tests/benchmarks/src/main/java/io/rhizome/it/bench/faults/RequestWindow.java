// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Gaps;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import java.util.Arrays;
import java.util.List;

/**
 * Statistics of the requests that were in flight during any part of an interval. Times are {@link
 * System#nanoTime()} values.
 */
public final class RequestWindow {
  private final List<RequestLog> logs;
  private final long from;
  private final long to;

  private RequestWindow(List<RequestLog> logs, long from, long to) {
    this.logs = logs;
    this.from = from;
    this.to = to;
  }

  /** Creates a window that covers all requests in the logs. */
  static RequestWindow of(List<RequestLog> logs) {
    long first = Long.MAX_VALUE;
    long last = Long.MIN_VALUE;
    for (RequestLog log : logs) {
      for (int i = 0; i < log.count(); i++) {
        first = Math.min(first, log.start(i));
        last = Math.max(last, log.end(i));
      }
    }
    return new RequestWindow(List.copyOf(logs), first, last);
  }

  /** Returns the readings common to all rows. */
  Readings readings() {
    return new Readings()
        .with("requests", count())
        .with("answered", count(RequestOutcome.ANSWERED))
        .with("rejected", count(RequestOutcome.REJECTED))
        .with("failed", count(RequestOutcome.FAILED))
        .with("endless", longerThan(DeadlineOverrun.NANOS))
        .with("p50_ms", quantileMillis(RequestOutcome.ANSWERED, 0.5))
        .with("p99_ms", quantileMillis(RequestOutcome.ANSWERED, 0.99))
        .with("slowest_ms", slowestMillis());
  }

  /** Returns a window over the given interval. */
  RequestWindow span(long begin, long end) {
    return new RequestWindow(logs, begin, end);
  }

  private interface RequestFilter {
    boolean matches(RequestLog log, int i);
  }

  private Samples latencies(RequestFilter filter) {
    Samples found = new Samples();
    for (RequestLog log : logs) {
      for (int i = 0; i < log.count(); i++) {
        if (log.end(i) - from >= 0 && log.start(i) - to < 0 && filter.matches(log, i)) {
          found.add(log.end(i) - log.start(i));
        }
      }
    }
    return Samples.merged(List.of(found));
  }

  /** Returns the number of requests. */
  public int count() {
    return latencies((log, i) -> true).count();
  }

  /** Returns the number of requests with the given outcome. */
  public int count(RequestOutcome outcome) {
    return latencies((log, i) -> log.is(i, outcome)).count();
  }

  /** Returns the number of responses served by a node. Nodes are numbered from 1. */
  int answeredBy(int node) {
    return latencies((log, i) -> log.is(i, RequestOutcome.ANSWERED) && log.server(i) == node)
        .count();
  }

  /**
   * Returns the number of successful requests that took at most {@code nanos} and ended in the
   * first {@code periodNanos} of the window. The period excludes queues that drain after the load.
   */
  int answeredWithin(long nanos, long periodNanos) {
    return latencies((log, i) ->
            log.is(i, RequestOutcome.ANSWERED)
                && log.end(i) - log.start(i) <= nanos
                && log.end(i) - from <= periodNanos)
        .count();
  }

  /** Returns the number of requests, of any outcome, that took longer than {@code nanos}. */
  int longerThan(long nanos) {
    return latencies((log, i) -> log.end(i) - log.start(i) > nanos).count();
  }

  /** Returns the maximum latency of any outcome, or 0 if there are no requests. */
  double slowestMillis() {
    return quantileMillis(1);
  }

  /** Returns a latency quantile of all requests, or 0 if there are none. */
  double quantileMillis(double share) {
    return quantileMillis(latencies((log, i) -> true), share);
  }

  /** Returns a latency quantile of the requests with the given outcome, or 0 if there are none. */
  public double quantileMillis(RequestOutcome outcome, double share) {
    return quantileMillis(latencies((log, i) -> log.is(i, outcome)), share);
  }

  private static double quantileMillis(Samples samples, double share) {
    return samples.count() == 0 ? 0 : samples.quantile(share) / 1e6;
  }

  /** Returns the longest gap between responses, across all clients. See {@link Gaps#longest}. */
  double longestGapMillis() {
    int size = logs.stream().mapToInt(RequestLog::count).sum();
    long[] ends = new long[size];
    int count = 0;
    for (RequestLog log : logs) {
      for (int i = 0; i < log.count(); i++) {
        if (log.is(i, RequestOutcome.ANSWERED)) {
          ends[count++] = log.end(i);
        }
      }
    }
    long[] answers = Arrays.copyOf(ends, count);
    Arrays.sort(answers);
    return Gaps.longest(answers, from, to) / 1e6;
  }
}
