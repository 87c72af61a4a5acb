// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** The cost of serving models, compared with ONNX Runtime alone. */
public final class ServeBench extends MeshBenchmark<ServeMesh> {
  private static final String LOOP = "a loop around ONNX Runtime";

  private static final List<ServeRow> ROWS =
      List.of(new MemoryRow(), new MinilmRow(), new Resnet50Row(), new CrowdedRow());

  /** Creates the benchmark for a full or quick run. */
  public ServeBench(Scale scale) {
    super(scale, ROWS);
  }

  @Override
  public String name() {
    return "serve";
  }

  @Override
  protected List<String> introduction() {
    return List.of("One node, asked over gRPC. Rows:");
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    return List.of(
        found.atLeast("cosine", 0.9999, "minilm.cosine"),
        found
            .atMost("minilm_cpu_ratio", 1.05, "minilm.cpu_ratio")
            .against(LOOP, Figure.Better.LOWER),
        found
            .atMost("resnet50_cpu_ratio", 1.05, "resnet50.cpu_ratio")
            .against(LOOP, Figure.Better.LOWER),
        found
            .atLeast("batch_gain_share", 0.9, "minilm.batch_gain_share")
            .against(LOOP, Figure.Better.HIGHER),
        found.atLeast("resnet50_batch_gain", 1, "resnet50.batch_gain"),
        found.atLeast("crowded_share", 0.95, "crowded.share"),
        found.atMost("rss_growth", 1.05, "memory.growth"));
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    return List.of(found.none("crowded_unexplained", "crowded.unexplained"));
  }
}
