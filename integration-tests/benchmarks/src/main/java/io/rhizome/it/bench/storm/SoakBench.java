// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Shows that memory, threads, open files and disk level off in a mesh that restarts nothing. */
public final class SoakBench extends RowBenchmark {
  private static final String ROW = "steady";

  /** Leaves room for pools that grow with a burst. */
  private static final double MAX_GROWTH = 1.2;

  /** Creates the benchmark for a full or quick run. */
  public SoakBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "soak";
  }

  private Duration length() {
    return scale.seconds(3_600, 240);
  }

  private int samples() {
    return scale.of(24, 8);
  }

  @Override
  public List<String> method() {
    return """
    steady: the seven nodes and the workload of a real storm run for %d minutes, without faults
      and all with this build. Each node is sampled %d times: its live heap after a full
      collection, resident memory with the whole heap touched, threads, open files, and the
      blocks of its directory. A ratio is the median of the last quarter over that of the second,
      at the node where it is highest. Five stores fill too slowly for that: the disk's ratio
      leaves them out, and each has a budget for its highest sample at any node.
      violations: as in a storm. A quick run ends while the
      nodes still warm up, so it gives no verdict.
    """
        .formatted(length().toMinutes(), samples())
        .lines()
        .toList();
  }

  @Override
  public List<String> rows() {
    return List.of(ROW);
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    Optional<String> missing = StormMesh.missing(StormMesh.Purpose.SOAK);
    if (missing.isPresent()) {
      System.out.println("skipped: " + missing.get());
      findings.skip(ROW, missing.get());
    } else {
      Map<String, Double> readings = Soak.run(checkout, length(), samples()).values();
      print(readings);
      findings.add(ROW, readings);
    }
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    List<Figure> figures = new ArrayList<>();
    for (Footprint footprint : Footprint.values()) {
      String ratio = footprint.label() + "_ratio";
      figures.add(findings.atMost(ratio, MAX_GROWTH, ROW + "." + ratio));
    }
    for (FillingStore store : FillingStore.values()) {
      figures.add(findings.atMost(store.label(), store.budgetMb, ROW + "." + store.label()));
    }
    figures.add(findings.none("violations", ROW + ".violations"));
    return figures;
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(findings.atLeast("requests", 1, ROW + ".requests").counted());
  }
}
