// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static io.rhizome.node.cli.ReferencePage.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.observability.telemetry.Metrics;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The manual's page of metrics, from those that an idle node declares. */
final class MetricsPage {
  private static final Pattern TRITON =
      Pattern.compile("# HELP (nv_inference\\w+) (.*)\n# TYPE \\S+ (\\w+)");

  /** The labels of the metrics that have no series at an idle node, or not on every machine. */
  private static final Map<String, String> LABELS =
      Map.ofEntries(
          Map.entry("rhizome_drift_score", "`model`; `of`: input, output; `site`; `version`"),
          Map.entry("rhizome_fallbacks_total", "`asked`; `model`; `reason`: away, busy"),
          Map.entry("rhizome_first_token_seconds", "`model`; `node`; `tenant`"),
          Map.entry("rhizome_link_background_bytes_total", "`kind`; `site`; `to`"),
          Map.entry("rhizome_link_bytes_total", "`direction`: in, out; `site`; `to`"),
          Map.entry("rhizome_link_cost_total", "`site`; `to`"),
          Map.entry("rhizome_link_month_bytes", "`site`; `to`"),
          Map.entry("rhizome_link_month_cost", "`site`; `to`"),
          Map.entry("rhizome_link_monthly_cap_bytes", "`site`; `to`"),
          Map.entry("rhizome_link_requests_total", "`site`; `to`"),
          Map.entry("rhizome_link_thin", "`site`; `to`"),
          Map.entry("rhizome_truncated_inputs_total", "`model`"),
          Map.entry(
              "rhizome_pipeline_escalations_total", "`outcome`: answered, failed; `pipeline`"),
          Map.entry(
              "rhizome_pipeline_inputs_total",
              "`outcome`: kept, filtered, failed, unchanged, dropped; `pipeline`"),
          Map.entry("rhizome_pipeline_lag_seconds", "`pipeline`"),
          Map.entry("rhizome_pipeline_messages_queued", "`pipeline`"),
          Map.entry("rhizome_pipeline_owned", "`pipeline`"),
          Map.entry("rhizome_pipeline_sink_queued", "`pipeline`; `sink`"),
          Map.entry("rhizome_pipeline_sink_refused", "`pipeline`; `sink`"),
          Map.entry(
              "rhizome_pipeline_sink_results_total",
              "`outcome`: sent, dropped; `pipeline`; `sink`"),
          Map.entry("rhizome_power_watts", "`site`"),
          Map.entry("rhizome_problem", "`kind`; `region`; `severity`; `site`; `subject`"),
          Map.entry("rhizome_token_output_seconds_total", "`model`; `node`; `tenant`"),
          Map.entry("rhizome_tokens_total", "`direction`: in, out; `model`; `node`; `tenant`"));

  /** The metrics that a node declares only once it has a GPU, a placed model or a rollout. */
  private static final List<Metric> UNDECLARED =
      List.of(
          new Metric("nv_gpu_utilization", "gauge", "`gpu_uuid`", "GPU utilization, from 0 to 1"),
          new Metric("nv_gpu_memory_total_bytes", "gauge", "`gpu_uuid`", "GPU memory in total"),
          new Metric("nv_gpu_memory_used_bytes", "gauge", "`gpu_uuid`", "GPU memory in use"),
          new Metric(
              "rhizome_model_copies_ready",
              "gauge",
              "`model`",
              "Loaded copies of a placed model that policy allows"),
          new Metric(
              "rhizome_model_copies_wanted",
              "gauge",
              "`model`",
              "Loaded copies of a placed model that policy asks for"),
          new Metric(
              "rhizome_model_copies_standby",
              "gauge",
              "`model`",
              "Copies of a placed model that load for the next request"),
          new Metric(
              "rhizome_rollout_phase",
              "gauge",
              "`model`; `phase`",
              "1 for the phase that a model's rollout is in"));

  private static final String NOTES =
      """
      - The `nv_*` metrics have Triton's names, and count the executions on this node.
      - Tokens count at the node that the client asked, and the label `node` names the one with the
        engine. For tokens per second, divide the rate of `out` tokens by the rate of
        `rhizome_token_output_seconds_total`.
      - `rhizome_model_copies_*` covers the whole mesh as this node sees it, for 1,000 models at most.
      - `rhizome_link_month*` covers the whole link, if it has a price or a cap. Aggregate it with
        `max`. The [background bytes](links.md) are an estimate, for both directions.
      - `rhizome_policy_age_seconds` normally reaches 30 s behind a metered link.
      - The metrics of spans need tracing, that of the certificate TLS, and that of power a known draw.
      """;

  private record Metric(String name, String type, String labels, String help) {}

  private MetricsPage() {}

  static ReferencePage render(Path dir) throws Exception {
    Map<String, Metric> metrics = new TreeMap<>();
    UNDECLARED.forEach(metric -> metrics.put(metric.name(), metric));
    declared(dir).forEach(metric -> metrics.put(metric.name(), metric));
    assertThat(metrics.keySet()).containsAll(LABELS.keySet());
    ReferencePage page =
        new ReferencePage(
            "Metrics", "the metrics that a node registers, with the additions in `MetricsPage`");
    page.paragraph(
        """
        Each node has these at [`/metrics`](telemetry.md#metrics), beside `jvm_*`, `process_*` and
        `system_*` for its process. A metric of a model, link or pipeline appears once there is one.
        [`/metrics/mesh`](reports.md#one-prometheus-target) has the figures of all sites.
        """);
    page.table("metric", "type", "labels", "meaning");
    metrics
        .values()
        .forEach(
            metric -> page.row(code(metric.name()), metric.type(), metric.labels(), metric.help()));
    page.paragraph(NOTES);
    return page;
  }

  /** Starts a node with tracing and TLS, because each of those adds metrics. */
  private static List<Metric> declared(Path dir) throws Exception {
    try (ServerSocket collector = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Node node =
            InProcessNodes.start(
                dir,
                Map.of(
                    "telemetry.otlp",
                    "http://127.0.0.1:" + collector.getLocalPort(),
                    "http.plaintext",
                    "false"))) {
      Metrics metrics = node.metrics();
      return Stream.concat(
              TRITON
                  .matcher(metrics.scrape())
                  .results()
                  .map(found -> triton(found.group(1), found.group(3), found.group(2))),
              metrics.declared().stream()
                  .filter(family -> family.getMetadata().getPrometheusName().startsWith("rhizome_"))
                  .map(MetricsPage::describe))
          .toList();
    }
  }

  private static Metric triton(String name, String type, String help) {
    String reason = name.endsWith("_failure") ? "; `reason`" : "";
    return new Metric(name, type, "`model`; `version`" + reason, help);
  }

  private static Metric describe(MetricSnapshot family) {
    String type =
        family.getClass().getSimpleName().replace("Snapshot", "").toLowerCase(Locale.ROOT);
    String name =
        family.getMetadata().getPrometheusName()
            + (family instanceof CounterSnapshot ? "_total" : "");
    String labels = LABELS.containsKey(name) ? LABELS.get(name) : labels(name, family);
    return new Metric(name, type, labels, String.valueOf(family.getMetadata().getHelp()));
  }

  private static String labels(String name, MetricSnapshot family) {
    assertThat(family.getDataPoints())
        .as("%s has no series at an idle node; add it to MetricsPage.LABELS", name)
        .isNotEmpty();
    Map<String, Set<String>> values = new TreeMap<>();
    family.getDataPoints().stream()
        .flatMap(point -> point.getLabels().stream())
        .forEach(label ->
            values
                .computeIfAbsent(label.getName(), first -> new TreeSet<>())
                .add(label.getValue()));
    return values.entrySet().stream()
        .map(label -> code(label.getKey()) + ": " + String.join(", ", label.getValue()))
        .collect(Collectors.joining("; "));
  }
}
