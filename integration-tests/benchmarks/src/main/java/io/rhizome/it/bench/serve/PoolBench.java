// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.util.List;
import java.util.stream.Stream;

/** Measures what further machines do for one large request, and while one of them restarts. */
public final class PoolBench extends MeshBenchmark<MeshRow.Mesh> {
  /** Creates the benchmark for a full or quick run. */
  public PoolBench(Scale scale) {
    super(
        scale,
        Stream.<MeshRow<?>>concat(PoolRow.ALL.stream(), Stream.of(new RestartRow(), new WideRow()))
            .toList());
  }

  @Override
  public String name() {
    return "pool";
  }

  @Override
  protected List<String> introduction() {
    return List.of(
        "Nodes with one core each run "
            + MinilmRow.REPOSITORY
            + ". Requests enter at the first, over HTTP.",
        "A document is 64 passages of 40 to 200 words. wrong: answers that differ by over 1e-5 from that",
        "of the request run whole. ejected: ejections of running holders. Rows:");
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    return Stream.concat(
            Stream.of("spread", "library", "unequal", "mixed", "wide")
                .map(row -> found.reported(row, row + ".ratio")),
            Stream.of("failed", "wrong", "ejected")
                .map(count ->
                    found.none(
                        count,
                        PoolRow.ALL.stream()
                            .map(row -> row.name() + "." + count)
                            .toArray(String[]::new))))
        .toList();
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    return List.of(
        found.none("restart_failed", "restart.failed", "restart.wrong"),
        found.atLeast("restart_requests", 100, "restart.requests").counted(),
        found.reported("document_ms", "spread.shared_ms"),
        found.reported("query_ms", "mixed.alone_ms"),
        found.reported("query_p99_ms", "mixed.p99_ms"));
  }
}
