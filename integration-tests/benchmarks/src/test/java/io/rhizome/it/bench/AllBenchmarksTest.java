// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.ReleasedDistribution;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "benchmarks run only on Linux")
final class AllBenchmarksTest {
  private static final Commit HEAD = new Commit("head", false);

  private final List<String> ran = new ArrayList<>();

  @TempDir Path results;

  private void write(
      String name, Commit commit, Map<String, String> skipped, Map<String, Origin> kept)
      throws IOException {
    double lost = Map.of("misses", 1.0, "aborts", Double.NaN).getOrDefault(name, 0.0);
    List<Figure> figures = List.of(Figure.none("lost", lost), Figure.skipped("other"));
    new Result(name, List.of(), false, 0, figures, List.of(), List.of(), skipped, kept)
        .write(results, commit, Machine.read());
  }

  private int runAll(String... names) throws IOException, InterruptedException {
    return AllBenchmarks.run(
        List.of(names),
        HEAD.id(),
        results,
        name -> {
          ran.add(name);
          if (!name.equals("crashes")) {
            write(name, HEAD, Map.of(), Map.of());
          }
        },
        Duration.ZERO);
  }

  @Test
  void benchmarksThatMostlyWaitRunLastAndSideBySide() throws Exception {
    CountDownLatch begun = new CountDownLatch(2);
    AllBenchmarks.Runner runner =
        name -> {
          if (name.equals("telemetry")) {
            assertThat(begun.getCount()).isEqualTo(2);
          } else {
            begun.countDown();
            assertThat(begun.await(1, TimeUnit.MINUTES)).isTrue();
          }
          write(name, HEAD, Map.of(), Map.of());
        };

    List<String> names = List.of("wan", "telemetry", "tiers");
    assertThat(AllBenchmarks.run(names, HEAD.id(), results, runner, Duration.ZERO)).isZero();
  }

  @Test
  void goesOnAfterAFailureOrAMissAndThenFails() throws Exception {
    assertThat(runAll("crashes", "first")).isOne();
    assertThat(runAll("misses", "second")).isOne();

    assertThat(ran).containsExactly("crashes", "first", "misses", "second");
  }

  @Test
  void repeatsABenchmarkInWhichARowWasAborted() throws Exception {
    assertThat(runAll("aborts", "misses")).isOne();
    assertThat(runAll("aborts", "misses")).isOne();
    assertThat(ran).containsExactly("aborts", "misses", "aborts");
  }

  @Test
  void resumesWithTheBenchmarksThatLackAWholeResultOfThisCommit() throws Exception {
    write("done", HEAD, Map.of("row", "no root"), Map.of());
    write("earlier", new Commit("other", false), Map.of(), Map.of());
    write("dirty", new Commit(HEAD.id(), true), Map.of(), Map.of());
    write("partial", HEAD, Map.of("row", RowBenchmark.NOT_CHOSEN), Map.of());
    write(
        "mixed",
        HEAD,
        Map.of(),
        Map.of("row", new Origin("other", ReleasedDistribution.LAST, "Z80")));

    assertThat(runAll("done", "earlier", "dirty", "partial", "mixed", "new")).isZero();

    assertThat(ran).containsExactly("earlier", "dirty", "partial", "mixed", "new");
  }
}
