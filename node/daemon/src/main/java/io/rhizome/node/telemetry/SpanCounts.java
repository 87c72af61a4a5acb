// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.telemetry;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.metrics.InstrumentType;
import io.opentelemetry.sdk.metrics.data.AggregationTemporality;
import io.opentelemetry.sdk.metrics.data.LongPointData;
import io.opentelemetry.sdk.metrics.data.MetricData;
import io.opentelemetry.sdk.metrics.export.CollectionRegistration;
import io.opentelemetry.sdk.metrics.export.MetricReader;
import org.jspecify.annotations.Nullable;

/**
 * Reads the OpenTelemetry SDK's span counters (semantic conventions, "SDK metrics"). Thread-safe.
 */
final class SpanCounts implements MetricReader {
  private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");
  private static final String PROCESSED = "otel.sdk.processor.span.processed";
  private static final String EXPORTED = "otel.sdk.exporter.span.exported";

  private volatile CollectionRegistration source = CollectionRegistration.noop();

  /** Returns the number of spans that the collector accepted. */
  long exported() {
    return sum(EXPORTED, false);
  }

  /** Returns the number of spans whose export failed after all retries. */
  long failed() {
    return sum(EXPORTED, true);
  }

  /** Returns the number of spans dropped because the queue was full. */
  long dropped() {
    return sum(PROCESSED, true);
  }

  private long sum(String metric, boolean failed) {
    long sum = 0;
    for (MetricData data : source.collectAllMetrics()) {
      if (data.getName().equals(metric)) {
        for (LongPointData point : data.getLongSumData().getPoints()) {
          @Nullable String error = point.getAttributes().get(ERROR);
          sum += (error != null) == failed ? point.getValue() : 0;
        }
      }
    }
    return sum;
  }

  @Override
  public void register(CollectionRegistration registration) {
    source = registration;
  }

  @Override
  public AggregationTemporality getAggregationTemporality(InstrumentType instrument) {
    return AggregationTemporality.CUMULATIVE;
  }

  @Override
  public CompletableResultCode forceFlush() {
    return CompletableResultCode.ofSuccess();
  }

  @Override
  public CompletableResultCode shutdown() {
    return CompletableResultCode.ofSuccess();
  }
}
