// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures pipelines under faults, overload and outages, and the cost of cascades and frames. */
public final class SourcesBench extends MeshBenchmark<PlantAndCloud> {
  private static final String LOOP = "a Python loop";

  /** Creates the benchmark for a full or quick run. */
  public SourcesBench(Scale scale) {
    super(
        scale,
        List.of(
            new CascadeRow(),
            new FrameAgeRow(),
            new FrameCostRow(),
            new CrossingsRow(),
            new StillSceneRow(),
            new TrackingRow(),
            new MessagesRow(),
            new CameraFaultsRow(),
            new UplinkCutRow()));
  }

  @Override
  public String name() {
    return "sources";
  }

  @Override
  protected List<String> introduction() {
    return """
    A plant with one or two nodes and a cloud with one are network namespaces, each 10 ms from the
    core at 20 Mbit/s. Brokers are Mosquitto, and cameras are MediaMTX with H.264. Nodes use the C1
    compiler. The last three rows run at the same time, each on its own mesh. A quick run
    shortens the waits, so it gives no verdict. Rows:
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.none("lost", "messages.lost"),
        findings.atMost("duplicate_share", 0.01, "messages.duplicate_share"),
        findings.atMost("resume_s", 15, "camera.freeze_s", "camera.restart_s", "camera.kill_s"),
        findings.atMost("age_ms", 2.0 * FrameAgeRow.RUN_MILLIS + 500, "overload.oldest_ms"),
        findings.reported("accuracy_gap", "cascade.accuracy_gap"),
        findings.reported("uplink_share", "cascade.uplink_share"),
        findings
            .lowest("idf1_ratio", "tracking.full_ratio", "tracking.slow_ratio")
            .against("ByteTrack", Figure.Better.HIGHER),
        findings.none("count_err", "crossings.count_err"),
        findings.reported("bytes_share", "crossings.bytes_share"),
        findings.reported("still_share", "still.share"),
        findings.none("still_missed", "still.missed"),
        findings.none("lost_after_outage", "outage.lost"),
        findings.reported("cpu_ratio", "cpu.ratio").against(LOOP, Figure.Better.LOWER),
        findings.reported("memory_ratio", "cpu.memory_ratio").against(LOOP, Figure.Better.LOWER));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.atMost("memory_growth", 1.1, "overload.memory_ratio"),
        findings.atMost("local_gap_s", 5, "outage.local_gap_s"),
        findings.reported("catch_up_s", "outage.catch_up_s"));
  }
}
