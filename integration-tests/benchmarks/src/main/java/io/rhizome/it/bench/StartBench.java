// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.v1.StatusRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures the startup time of a node and its resident memory when ready. */
final class StartBench implements Benchmark {
  private static final double RSS_MB_AT_MOST = 300;
  private static final Duration READY_LIMIT = Duration.ofSeconds(60);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  private final boolean quick;
  private final int starts;

  StartBench(boolean quick) {
    this.quick = quick;
    this.starts = quick ? 3 : 5;
  }

  @Override
  public String name() {
    return "start";
  }

  @Override
  public List<String> method() {
    return """
    The launcher starts a single node without a model: once to warm the caches and unpack the
    engine libraries, then %d measured times. The figures are medians.
    ready_s: time from process start to the `ready:` line, which the node prints when its
    engine is initialised and its ports are open.
    rss_mb: VmRSS immediately afterwards.
    """
        .formatted(starts)
        .lines()
        .toList();
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    ReportTable table = new ReportTable("start", "ready s", "rss MB");
    List<Map<String, Object>> rows = new ArrayList<>();
    double[] ready = new double[starts];
    double[] rss = new double[starts];
    try (LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      NodeProcess node = mesh.node(1);
      for (int i = -1; i < starts; i++) {
        node.start();
        double seconds = node.awaitReady(READY_LIMIT).toNanos() / 1e9;
        double megabytes = ProcessCounters.residentMb(node.pid());
        requireEngine(mesh);
        node.terminate();
        node.awaitExit(STOP_LIMIT);
        table.row(i < 0 ? "warm-up" : i + 1, Figure.text(seconds), Figure.text(megabytes));
        if (i >= 0) {
          ready[i] = seconds;
          rss[i] = megabytes;
          rows.add(row(i, seconds, megabytes));
        }
      }
    }
    System.out.print(table);
    return new Result(
        name(),
        method(),
        quick,
        0,
        List.of(
            Figure.reported("ready_s", Median.of(ready)),
            Figure.required("rss_mb", Median.of(rss), RSS_MB_AT_MOST)),
        rows);
  }

  /** Checks that the measured startup included engine initialization. */
  private static void requireEngine(LocalMesh mesh) {
    List<String> engines =
        mesh.client(1)
            .admin(CALL_LIMIT)
            .status(StatusRequest.getDefaultInstance())
            .getEnginesList();
    if (!engines.contains("pytorch")) {
      throw new IllegalStateException("the node is ready without PyTorch: " + engines);
    }
  }

  private static Map<String, Object> row(int i, double seconds, double megabytes) {
    Map<String, Object> row = new LinkedHashMap<>();
    row.put("start", i + 1);
    row.put("ready_s", seconds);
    row.put("rss_mb", megabytes);
    return row;
  }
}
