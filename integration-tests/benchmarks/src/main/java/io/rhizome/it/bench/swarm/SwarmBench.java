// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures the distribution of models: between sites, on loopback, and simulated at scale. */
public final class SwarmBench extends MeshBenchmark<SwarmMesh> {
  /** Creates the benchmark for a full or quick run. */
  public SwarmBench(Scale scale) {
    super(
        scale,
        List.of(
            new SpreadTimeRow(),
            new SpreadCopiesRow(),
            new SpreadLatencyRow(),
            new DeltaRow(),
            new SwarmFaultsRow(),
            new LoopbackRow(),
            new SimulatedSwarmRow()));
  }

  @Override
  public String name() {
    return "swarm";
  }

  @Override
  protected List<String> introduction() {
    return """
    The first five rows share one mesh. Sites a, b and c have two nodes each (a1, a2 and so on),
    10, 40 and 120 ms from the core, with 20 Mbit/s each way and a queue of 100 ms. Nodes use
    the C1 compiler. A model is an ONNX file padded with %d MB of random bytes, and is pushed to
    a1. time, copies and latency read one transfer to the five other nodes, which follows a
    warm-up with a quarter of the size. A quick run has smaller files, and gives no verdict. Rows:
    """
        .formatted(SwarmMesh.paddingBytes(scale) / 1_000_000)
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.reported("time_ratio", "time.ratio"),
        findings
            .reported("torrent_ratio", "time.torrent_ratio")
            .against("BitTorrent", Figure.Better.LOWER),
        findings.atMost("source_copies", 1.25, "copies.source"),
        findings.atMost("site_copies", 1.1, "copies.into_b", "copies.into_c"),
        findings.reported("p95_added_ms", "latency.p95_added_ms"),
        findings.atMost("delta_share", 0.12, "delta.changed_share", "delta.inserted_share"),
        findings.atMost(
            "refetched_chunks", 4, "faults.source_dies_chunks", "faults.restart_chunks"),
        findings.reported("rate_ratio", "loopback.rate_ratio"),
        findings.reported("sim_median_ratio", "simulated.median_ratio"),
        findings.reported("sim_last_ratio", "simulated.last_ratio"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.none("failed_requests", "latency.failed"),
        findings.none("needless_bytes", "delta.needless_bytes"),
        findings.reported("cpu_s_per_gb", "loopback.cpu_s_per_gb"),
        findings.reported("memory_growth_mb", "loopback.memory_growth_mb"));
  }
}
