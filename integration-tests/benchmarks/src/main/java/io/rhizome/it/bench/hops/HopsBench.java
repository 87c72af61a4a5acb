// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hops;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures requests that pass several links, on real nodes and in the simulator. */
public final class HopsBench extends MeshBenchmark<MeshRow.Mesh> {
  /** The round trip of each link of the line and the ring. */
  static final int LINK_RTT_MILLIS = 20;

  /** Creates the benchmark for a full or quick run. */
  public HopsBench(Scale scale) {
    super(scale, List.of(SimulatedRow.LINE, SimulatedRow.RING, SimulatedRow.MOVING));
  }

  @Override
  public String name() {
    return "hops";
  }

  @Override
  protected List<String> introduction() {
    return List.of("Each node reaches only its neighbours. Rows:");
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.atLeast("delivered", 0.99, "moving.delivered"),
        findings.atMost("stretch", 1.2, "moving.stretch"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(findings.reported("moving_time_ratio", "moving.time_ratio"));
  }
}
