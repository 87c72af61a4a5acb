// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures a mesh on links with delay, NAT, little bandwidth, prices and outages. */
public final class WanBench extends MeshBenchmark<ThreeSites> {
  /** Creates the benchmark for a full or quick run. */
  public WanBench(Scale scale) {
    super(
        scale,
        List.of(
            new NatRow(),
            new ThinLinkRow(),
            new IdleSiteRow(),
            new VoterSiteRow(),
            new ConnectRow()));
  }

  @Override
  public String name() {
    return "wan";
  }

  @Override
  protected List<String> introduction() {
    return """
    Sites a, b and c have two nodes each (a1, a2 and so on), in network namespaces, with TLS and
    API keys. Their uplinks are 10, 40 and 120 ms from the core, with 20 Mbit/s each way and a
    queue of 100 ms. Nodes use the C1 compiler. Requests go to a timer model of 10 ms, and
    clients never retry. Each row has its own network and mesh. nat runs alone, and the other
    rows at the same time. A quick run shortens the waits, so it gives no verdict. Rows:
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.none("nat_failed", "nat.failed"),
        findings.reported("nat_p50_ratio", "nat.p50_ratio"),
        findings.none("thin_deaths", "thin.deaths"),
        findings.reported("thin_fetch_ratio", "thin.fetch_ratio"),
        findings.atMost("idle_gb_month", 1, "idle.gb_month"),
        findings.atMost("outage_seen_s", 90, "idle.outage_seen_s"),
        findings.isTrue("writable", "voters.writable"),
        findings.none("connect_failed", "connect.failed"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.none("thin_failed", "thin.failed", "thin.failed_commands"),
        findings.atMost("connect_return_s", 30, "connect.return_s"),
        findings.reported("nat_slowest_ms", "nat.slowest_ms"),
        findings.reported("thin_p50_ms", "thin.p50_ms"),
        findings.reported("connect_slowest_ms", "connect.slowest_ms"));
  }
}
