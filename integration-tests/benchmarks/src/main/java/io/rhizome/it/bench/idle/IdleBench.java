// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Measures what an idle node costs, what it gives back after work, and how quickly it starts. */
public final class IdleBench extends MeshBenchmark<IdleMeshes> {
  /** Creates the benchmark for a full or quick run. */
  public IdleBench(Scale scale) {
    super(
        scale,
        List.of(
            new StartRow(),
            new CommandRow(),
            new FootprintRow(),
            new AfterJobRow(),
            new AfterStreamsRow()));
  }

  @Override
  public String name() {
    return "idle";
  }

  @Override
  protected List<String> introduction() {
    return """
    Each row installs the build afresh, and some also the last release (%s). Nobody runs
    `prepare`, and all flags and policies have their defaults. The model is digits.onnx.
    Except in `start`, nodes start once the class archive that `init` began is complete.
    A node's figures include its child processes. Memory is VmRSS at the end of a watch. CPU
    is user and kernel time. Wake-ups are voluntary context switches: all threads are read
    every %d ms, and a thread that ends keeps its last count. Threads are the most at any reading.
    The last three rows run at the same time, and their loads begin after all first watches.
    A quick run shortens the waits, so it gives no verdict. Rows:
    """
        .formatted(ReleasedDistribution.LAST, Footprint.SAMPLE_PERIOD.toMillis())
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    return List.of(
        found.atMost("rss_ratio", 1.1, "footprint.rss_ratio"),
        found.atMost("cpu_ratio", 1.1, "footprint.cpu_ratio"),
        found.reported("wakes_per_s", "footprint.wakes_per_s"),
        found.reported("threads", "footprint.threads").counted(),
        found.atMost("after_rss_ratio", 1.2, "job.rss_ratio", "streams.rss_ratio"),
        found.highest("after_wakes_ratio", "job.wakes_ratio", "streams.wakes_ratio"),
        found.atMost("command_ratio", 1.1, "command.ratio"),
        found.atMost("start_ratio", 1.1, "start.ratio"));
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    return List.of(
        found.reported("rss_mb", "footprint.rss_mb"),
        found.reported("cpu_percent", "footprint.cpu_percent"),
        found.reported("command_s", "command.build_s"),
        found.reported("start_s", "start.build_s"),
        found.reported("first_start_ratio", "start.first_ratio"),
        found.reported("archive_s", "start.archive_s"));
  }
}
