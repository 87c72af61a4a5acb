// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.rhizome.v1.PipelineInfo;
import io.rhizome.v1.PipelineSinkInfo;
import java.util.List;
import java.util.function.Supplier;

/** The metrics of this node's part in the pipelines. */
record PipelineMetrics(Supplier<List<PipelineInfo>> pipelines) implements MultiCollector {
  @Override
  public MetricSnapshots collect() {
    var owned = gauge("owned", "1 if this node runs the pipeline");
    var lag = gauge("lag_seconds", "Time from the arrival of an input to its result");
    var messages =
        gauge("messages_queued", "MQTT messages that wait on this node's disk for the models");
    var queued = gauge("sink_queued", "Results that wait on this node's disk");
    var refused =
        gauge("sink_refused", "Results that the receiver refused, and that are set aside");
    var inputs = counter("inputs", "Frames, messages and calls, by outcome");
    var escalations = counter("escalations", "Inputs that went to a second model, by outcome");
    var results = counter("sink_results", "Results that left a queue or found it full, by outcome");
    for (PipelineInfo info : pipelines.get()) {
      Labels pipeline = Labels.of("pipeline", info.getName());
      boolean owner = !info.getOwner().isEmpty();
      // Most nodes of a mesh have no part in a pipeline.
      if (owner
          || info.getQueuedMessages() > 0
          || info.getInputsMap().values().stream().anyMatch(count -> count > 0)) {
        set(owned, pipeline, owner ? 1 : 0);
        set(messages, pipeline, (double) info.getQueuedMessages());
        set(lag, pipeline, info.getLagMillis() / 1e3);
        info.getInputsMap().forEach((outcome, count) -> count(inputs, pipeline, outcome, count));
        info.getEscalationsMap()
            .forEach((outcome, count) -> count(escalations, pipeline, outcome, count));
      }
      for (PipelineSinkInfo sink : info.getSinksList()) {
        Labels labels = pipeline.add("sink", sink.getName());
        set(queued, labels, (double) sink.getQueued());
        set(refused, labels, (double) sink.getRefused());
        count(results, labels, "sent", sink.getSent());
        count(results, labels, "dropped", sink.getDropped());
      }
    }
    return MetricSnapshots.of(
        owned.build(),
        lag.build(),
        messages.build(),
        queued.build(),
        refused.build(),
        inputs.build(),
        escalations.build(),
        results.build());
  }

  private static GaugeSnapshot.Builder gauge(String name, String help) {
    return GaugeSnapshot.builder().name("rhizome_pipeline_" + name).help(help);
  }

  private static CounterSnapshot.Builder counter(String name, String help) {
    return CounterSnapshot.builder().name("rhizome_pipeline_" + name).help(help);
  }

  private static void set(GaugeSnapshot.Builder gauge, Labels labels, double value) {
    gauge.dataPoint(GaugeDataPointSnapshot.builder().labels(labels).value(value).build());
  }

  private static void count(
      CounterSnapshot.Builder counter, Labels labels, String outcome, long count) {
    counter.dataPoint(
        CounterDataPointSnapshot.builder()
            .labels(labels.add("outcome", outcome))
            .value((double) count)
            .build());
  }
}
