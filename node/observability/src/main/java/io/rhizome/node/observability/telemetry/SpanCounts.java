// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.metrics.InstrumentType;
import io.opentelemetry.sdk.metrics.data.AggregationTemporality;
import io.opentelemetry.sdk.metrics.data.LongPointData;
import io.opentelemetry.sdk.metrics.export.CollectionRegistration;
import io.opentelemetry.sdk.metrics.export.MetricReader;

/**
 * Reads the OpenTelemetry SDK's span counters (semantic conventions, "SDK metrics"). Thread-safe.
 */
final class SpanCounts implements MetricReader {
  private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");
  private static final String PROCESSED = "otel.sdk.processor.span.processed";

  private volatile CollectionRegistration source = CollectionRegistration.noop();

  /** Returns the number of spans dropped because the queue in memory was full. */
  long dropped() {
    return source.collectAllMetrics().stream()
        .filter(data -> data.getName().equals(PROCESSED))
        .flatMap(data -> data.getLongSumData().getPoints().stream())
        .filter(point -> point.getAttributes().get(ERROR) != null)
        .mapToLong(LongPointData::getValue)
        .sum();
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
