// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.faults.FaultsBench;
import io.rhizome.it.bench.gossip.GossipBench;
import io.rhizome.it.bench.jobs.JobsBench;
import io.rhizome.it.bench.routing.RoutingBench;
import io.rhizome.it.bench.serve.ServeBench;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RowBenchmarkTest {
  private static final Scale QUICK = new Scale(true, 1);

  @Test
  void aQuickRunNamesTheRowsThatItOmits() throws Exception {
    assertThat(new TwoRows(QUICK).run(Checkout.find()).closingLine())
        .isEqualTo("two ran=1 (skipped long: only in a full run)");
  }

  @Test
  void aFullRunOmitsNoRow() throws Exception {
    assertThat(new TwoRows(new Scale(false, 1)).run(Checkout.find()).closingLine())
        .isEqualTo("two ran=2");
  }

  @Test
  void benchmarksOmitOnlyRowsThatTheyHave() {
    List<RowBenchmark> benchmarks =
        List.of(
            new FaultsBench(QUICK),
            new GossipBench(QUICK),
            new JobsBench(QUICK),
            new RoutingBench(QUICK),
            new ServeBench(QUICK));

    assertThat(benchmarks).allSatisfy(one -> assertThat(one.rows()).containsAll(one.onlyInFull()));
  }

  private static final class TwoRows extends RowBenchmark {
    TwoRows(Scale scale) {
      super(scale);
    }

    @Override
    public String name() {
      return "two";
    }

    @Override
    public List<String> method() {
      return List.of();
    }

    @Override
    public List<String> rows() {
      return List.of("short", "long");
    }

    @Override
    protected List<String> onlyInFull() {
      return List.of("long");
    }

    @Override
    public void run(Checkout checkout, List<String> rows, Findings findings) {
      findings.add("short", Map.of("ran", (double) rows.size()));
    }

    @Override
    public List<Figure> closingFigures(Findings findings) {
      return List.of(findings.reported("ran", "short.ran").counted());
    }

    @Override
    public List<Figure> furtherFigures(Findings findings) {
      return List.of();
    }
  }
}
