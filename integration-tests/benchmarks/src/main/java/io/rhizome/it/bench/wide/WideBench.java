// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wide;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Compares jobs with a script, and with requests. Times queries beside bulk data. */
public final class WideBench extends MeshBenchmark<MeshRow.Mesh> {
  /** Creates the benchmark. A quick run is the same as a full one. */
  public WideBench(Scale scale) {
    super(scale, List.of(new TableJobRow(), new TextJobRow(), new QueryBesideBatchRow()));
  }

  @Override
  public String name() {
    return "wide";
  }

  @Override
  protected List<String> introduction() {
    return List.of(
        "Each job has a new node with default settings, whose job store is closed. A job's time is that of",
        "`job submit --wait` and `job results` into a file, each in its own process. Rows:");
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    return List.of(
        found.reported("job", "job.ratio").against("a script with pandas", Figure.Better.LOWER),
        found.reported("job_texts", "job_texts.ratio"),
        found.reported("thin", "thin.slowest_s"));
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    return List.of(
        found.none("wrong", "job.wrong", "job_texts.wrong"),
        found.reported("job_s", "job.job_s"),
        found.reported("job_texts_s", "job_texts.job_s"),
        found.none("thin_failed", "thin.failed"),
        found.reported("thin_batch_s", "thin.batch_s"));
  }
}
