// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures the upkeep of a fleet to whose nodes nobody travels. */
public final class UpkeepBench extends MeshBenchmark<MeshRow.Workload> {
  private static final List<String> UPGRADES =
      List.of("good", "exits", "hangs", "peerless", "kills");

  /** Creates the benchmark. A quick run is the same as a full one. */
  public UpkeepBench(Scale scale) {
    super(
        scale,
        List.of(
            new GoodReleaseRow(),
            BadReleaseRow.EXITS,
            BadReleaseRow.HANGS,
            BadReleaseRow.PEERLESS,
            new KillsRow(),
            new BundleRow()));
  }

  @Override
  public String name() {
    return "upkeep";
  }

  @Override
  protected List<String> introduction() {
    return """
    Five nodes run the archive of deploy/package, with its Java and without a class archive: three
    voters at the head office a, and one node at each of the priced sites b and c, behind NATs.
    Uplinks have 20 Mbit/s. Two clients ask a model of a1 and a2 through `rhizome connect`, and never
    retry; an operator changes policy every 3 s. Waves: b, then a, then c. The upgrades share the mesh.
    stranded: nodes that do not answer a request of their own host at the row's end. lost: acknowledged
    changes of policy that a node lacks then, and models that their node no longer serves. Rows:
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.none("failed", ofUpgrades("failed")),
        findings.atMost("delta_share", 0.15, "good.delta_share"),
        findings.none("stranded", ofUpgrades("stranded")),
        findings.none("lost", ofUpgrades("lost")),
        findings.none("bundle_bytes", "bundle.model_bytes"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.none("not_upgraded", "good.not_upgraded", "kills.not_upgraded"),
        findings.none("voters_at_once", "good.voters_at_once"),
        findings.none("touched", "exits.touched", "hangs.touched", "peerless.touched"),
        findings.none(
            "unexplained", "exits.unexplained", "hangs.unexplained", "peerless.unexplained"),
        findings.none("bundle_not_applied", "bundle.not_applied"),
        findings.none("bundle_failed", "bundle.failed"),
        findings.atMost("bundle_link_share", 0.05, "bundle.link_share"));
  }

  private static String[] ofUpgrades(String reading) {
    return UPGRADES.stream().map(row -> row + "." + reading).toArray(String[]::new);
  }
}
