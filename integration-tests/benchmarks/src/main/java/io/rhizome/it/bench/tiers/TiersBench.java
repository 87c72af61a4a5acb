// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures where live requests and jobs run in a mesh of several tiers, and what jobs cost. */
public final class TiersBench extends MeshBenchmark<Tiers> {
  /** Creates the benchmark for a full or quick run. */
  public TiersBench(Scale scale) {
    super(
        scale,
        List.of(new LocalRow(), new BurstRow(), new BesideRow(), new CostRow(), new CutRow()));
  }

  @Override
  public String name() {
    return "tiers";
  }

  @Override
  protected List<String> introduction() {
    return """
    The sites plant, metro, cloud-eu and cloud-us have one node each, in network namespaces, with
    4, 16, 16 and 16 workers. Their uplinks are 5, 5, 15 and 45 ms from the core, with 20 Mbit/s
    each way. The policy is the document of docs/guides/tiers.md. All models are timers. Requests
    and jobs enter at the plant. Live requests arrive as a Poisson process, run for 200 ms, and are
    never retried, so the plant's capacity is 20 a second. Nodes use the C1 compiler. Rows:
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.atLeast("local_share", 0.99, "local.share"),
        findings.none("burst_failed", "burst.failed"),
        findings.none("early_cloud", "burst.early_cloud"),
        findings.reported("cost_ratio", "cost.ratio"),
        findings.atMost("estimate_err", 0.2, "cost.estimate_err"),
        findings.none("lost", "cut.lost", "cut.duplicates"),
        findings.none("late", "cut.late"),
        findings.reported("interactive_ratio", "beside.ratio"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.atMost("return_s", 10, "burst.return_s"),
        findings.atLeast("flood_cloud", 1, "burst.flood_cloud"),
        findings.atMost("bill_err", 0.2, "cost.bill_err"),
        findings.reported("release_s", "cost.release_s"),
        findings.none("live_failed", "local.failed", "beside.failed"));
  }
}
