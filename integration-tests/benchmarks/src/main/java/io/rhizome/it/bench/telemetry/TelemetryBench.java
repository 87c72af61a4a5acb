// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures roll-ups, alerts and drift, in virtual time and on links with prices and outages. */
public final class TelemetryBench extends MeshBenchmark<TelemetrySites> {
  /** Creates the benchmark for a full or quick run. */
  public TelemetryBench(Scale scale) {
    super(
        scale,
        List.of(
            new SiteOutageRow(),
            new PricedSiteRow(),
            new TelemetryCpuRow(),
            new SimulatedTelemetryRow()));
  }

  @Override
  public String name() {
    return "telemetry";
  }

  @Override
  protected List<String> introduction() {
    return """
    outage and idle each have a region of two sites in network namespaces: port with three nodes
    and ship with two, 100 ms apart, with TLS and API keys. One Receiver turns on the default
    alerts. It is a webhook that each host reaches by a path of its own. Nodes use the C1
    compiler. All rows run at the same time. A quick run gives no verdict. Rows:
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.atMost("p99_err", 0.02, "simulated.p99_err"),
        findings.atMost("bytes_per_s", 1_000, "simulated.bytes_per_s"),
        findings.atMost("alert_s", 120, "outage.site_absent_s", "outage.site_cut_off_s"),
        findings.atMost("alerts_sent", 2, "outage.alerts_sent").counted(),
        findings.none(
            "lost_after_outage",
            "outage.wrong_minutes",
            "outage.wrong_requests",
            "outage.wrong_events",
            "outage.wrong_spans"),
        findings.atMost("drift_requests", 500, "simulated.drift_requests").counted(),
        findings.none("false_alerts", "simulated.false_alerts"),
        findings.reported("cpu_share", "cpu.share"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.atMost("site_growth", 1.1, "simulated.site_growth"),
        findings.atMost("idle_gb_month", 1, "idle.gb_month"),
        findings.none("wrong_resolutions", "outage.wrong_resolutions"),
        findings.atMost("owner_killed_s", 120, "outage.owner_killed_s"),
        findings.reported("cpu_threads_share", "cpu.threads_share"));
  }
}
