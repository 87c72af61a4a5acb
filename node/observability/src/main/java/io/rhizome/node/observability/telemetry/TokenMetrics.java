// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;

/** The use of language models by model, tenant and node, and the cut texts, read when scraped. */
final class TokenMetrics implements MultiCollector {
  private static final double NANOS = 1e9;

  private final RequestCounters counters;

  TokenMetrics(RequestCounters counters) {
    this.counters = counters;
  }

  @Override
  public MetricSnapshots collect() {
    CounterSnapshot.Builder tokens =
        CounterSnapshot.builder()
            .name("rhizome_tokens")
            .help("Tokens of language models, in requests and in answers");
    CounterSnapshot.Builder seconds =
        CounterSnapshot.builder()
            .name("rhizome_token_output_seconds")
            .help("Time from the first token of each answer to its last");
    HistogramSnapshot.Builder first =
        HistogramSnapshot.builder()
            .name("rhizome_first_token_seconds")
            .help("Time from each request to the first token of its answer");
    counters
        .tokens()
        .uses()
        .forEach((user, use) -> {
          Labels labels =
              Labels.of("model", user.model(), "node", user.node(), "tenant", user.tenant());
          tokens.dataPoint(count(labels.add("direction", "in"), (double) use.input()));
          tokens.dataPoint(count(labels.add("direction", "out"), (double) use.output()));
          seconds.dataPoint(count(labels, use.outputNanos() / NANOS));
          first.dataPoint(RequestDurationMetric.point(labels, use.firstToken()));
        });
    CounterSnapshot.Builder truncated =
        CounterSnapshot.builder()
            .name("rhizome_truncated_inputs")
            .help("Texts of this node's clients that were too long for their model, and were cut");
    counters
        .truncated()
        .forEach((model, texts) ->
            truncated.dataPoint(count(Labels.of("model", model), texts.doubleValue())));
    CounterSnapshot.Builder fallbacks =
        CounterSnapshot.builder()
            .name("rhizome_fallbacks")
            .help(
                "Requests of this node's clients that a fallback answered, because the model of the asked name was away or busy");
    counters
        .fallbacks()
        .forEach((answer, requests) ->
            fallbacks.dataPoint(
                count(
                    Labels.of(
                        "asked",
                        answer.asked(),
                        "model",
                        answer.model(),
                        "reason",
                        answer.busy() ? "busy" : "away"),
                    requests.doubleValue())));
    return MetricSnapshots.of(
        tokens.build(), seconds.build(), first.build(), truncated.build(), fallbacks.build());
  }

  private static CounterDataPointSnapshot count(Labels labels, double value) {
    return CounterDataPointSnapshot.builder().labels(labels).value(value).build();
  }
}
