// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Failure;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes a CSV line for each measured request when it ends. */
public final class RequestLines implements RequestObserver {
  /**
   * The columns: sequence number (the same for every policy), entry node, arrival time, service
   * time at full speed, latency and outcome.
   */
  public static final String HEADER = "request,entry,arrived_ms,work_ms,latency_ms,end";

  private static final double NANOS_PER_MILLI = 1e6;

  private final long fromNanos;
  private final Consumer<String> out;

  /** Reports requests that arrive at or after {@code fromNanos}. Lines have no terminator. */
  public RequestLines(long fromNanos, Consumer<String> out) {
    this.fromNanos = fromNanos;
    this.out = out;
  }

  @Override
  public void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {
    if (call.arrivedNanos() >= fromNanos) {
      out.accept(
          String.format(
              Locale.ROOT,
              "%d,%d,%.6f,%.6f,%.6f,%s",
              call.number(),
              call.entry(),
              call.arrivedNanos() / NANOS_PER_MILLI,
              call.workNanos() / NANOS_PER_MILLI,
              (nowNanos - call.arrivedNanos()) / NANOS_PER_MILLI,
              failure == null ? "answered" : failure.name().toLowerCase(Locale.ROOT)));
    }
  }
}
