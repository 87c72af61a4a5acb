// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.rhizome.node.base.problem.Problem;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A series for each problem in a list.
 *
 * @param problems returns each problem once
 */
record ProblemMetrics(Supplier<List<Problem>> problems, UnaryOperator<String> regionOfSite)
    implements MultiCollector {
  @Override
  public MetricSnapshots collect() {

    GaugeSnapshot.Builder each =
        GaugeSnapshot.builder().name("rhizome_problem").help("1 for each problem");
    for (Problem problem : problems.get()) {
      String region = problem.site().isEmpty() ? "" : regionOfSite.apply(problem.site());
      Labels labels =
          Labels.of(
              "kind",
              problem.kind(),
              "subject",
              problem.subject(),
              "site",
              problem.site(),
              "region",
              region,
              "severity",
              problem.severity().label());
      each.dataPoint(GaugeDataPointSnapshot.builder().value(1).labels(labels).build());
    }
    return MetricSnapshots.of(each.build());
  }

  /** Renders the series in Prometheus's text format. */
  String text() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    registry.getPrometheusRegistry().register(this);
    String text = registry.scrape();
    registry.close();
    return text;
  }
}
