// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hops;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.util.List;
import java.util.stream.Stream;

/** Measures requests that pass several links, on real nodes and in the simulator. */
public final class HopsBench extends MeshBenchmark<MeshRow.Mesh> {
  /** The round trip of each link of the line and the ring. */
  static final int LINK_RTT_MILLIS = 20;

  /** Creates the benchmark for a full or quick run. */
  public HopsBench(Scale scale) {
    super(
        scale,
        List.of(
            RealRow.LINE,
            RealRow.COPIES,
            RealRow.RING,
            RealRow.DETOUR,
            SimulatedRow.LINE,
            SimulatedRow.RING,
            SimulatedRow.MOVING));
  }

  @Override
  public String name() {
    return "hops";
  }

  @Override
  protected List<String> introduction() {
    return List.of(
        "Each node reaches only its neighbours, with a round trip of 20 ms. Real nodes warm up at their",
        "start. They share one machine, so they run without the optimising compiler. Rows:");
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.none("failed", "line.failed", "ring.failed", "detour.failed"),
        findings.reported("line_ratio", "line.ratio"),
        findings.reported("ring_gap_s", "ring.gap_s"),
        findings.reported("detour_s", "detour.detour_s"),
        findings.reported("copies", "copies.copies"),
        findings.reported("delivered", "moving.delivered"),
        findings.reported("stretch", "moving.stretch"),
        simulatorError(findings));
  }

  /** Returns the largest relative error of the simulated medians. */
  private static Figure simulatorError(Findings findings) {
    if (Stream.of("line", "ring", "sim-line", "sim-ring")
        .anyMatch(findings.skipped()::containsKey)) {
      return Figure.skipped("sim_err");
    }
    return Figure.reported(
        "sim_err",
        Stream.of("line.p50_ms", "ring.before_p50_ms", "ring.after_p50_ms")
            .mapToDouble(real -> Math.abs(findings.value("sim-" + real) / findings.value(real) - 1))
            .max()
            .orElseThrow());
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        // Without a longer path afterwards, the cut has missed the link in use.
        findings.atLeast("ring_slowdown", 1.3, "ring.slowdown"),
        findings.reported("sim_gap_s", "sim-ring.gap_s"),
        findings.reported("moving_time_ratio", "moving.time_ratio"));
  }
}
