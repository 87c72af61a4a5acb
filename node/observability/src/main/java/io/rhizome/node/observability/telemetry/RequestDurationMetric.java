// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.rhizome.node.serving.dispatch.stats.LatencyHistogram;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;

/** {@code rhizome_request_duration_seconds}: a histogram of whole requests, read when scraped. */
final class RequestDurationMetric implements Collector {
  private static final String NAME = "rhizome_request_duration_seconds";
  private static final double NANOS = 1e9;

  private final RequestCounters counters;

  RequestDurationMetric(RequestCounters counters) {
    this.counters = counters;
  }

  @Override
  public MetricSnapshot collect() {
    return HistogramSnapshot.builder()
        .name(NAME)
        .help("Request duration at this node, including forwarding, by sender type")
        .dataPoint(point(Labels.of("from", "client"), counters.fromClients()))
        .dataPoint(point(Labels.of("from", "peer"), counters.fromPeers()))
        .build();
  }

  /** A histogram with these labels. */
  static HistogramDataPointSnapshot point(Labels labels, LatencyHistogram histogram) {
    ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
    for (int i = 0; i < histogram.buckets(); i++) {
      buckets.bucket(histogram.upperSeconds(i), histogram.count(i));
    }
    return HistogramDataPointSnapshot.builder()
        .labels(labels)
        .classicHistogramBuckets(buckets.build())
        .sum(histogram.sumNanos() / NANOS)
        .build();
  }
}
