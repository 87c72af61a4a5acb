// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Installation;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.hotpath.HotPath.Cost;
import io.rhizome.it.bench.hotpath.HotPath.Turn;
import io.rhizome.it.bench.hotpath.HotPath.Workload;
import io.rhizome.it.bench.resources.JitActivity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares the hot paths of the build with those of the last release.
 *
 * <p>Two kinds of noise must not fail it. The machine's speed drifts, so the versions take turns,
 * and the median of the pairs' ratios counts. A JVM may also compile a path badly for its whole
 * life, so a miss counts only if new processes repeat it.
 */
public final class RegressionBench extends RowBenchmark {
  private static final double RATIO_AT_MOST = 1.1;

  /** Build / release, for the elapsed time and for the CPU time. */
  record Ratios(double time, double cpu) {
    double worse() {
      return Math.max(time, cpu);
    }
  }

  /** One comparison, with processes of its own. */
  interface Attempt {
    Ratios run() throws IOException, InterruptedException;
  }

  private final int attempts = scale.of(3, 1);
  private final int maxWarmUps = scale.of(20, 1);
  private final int pairs = scale.of(11, 2);
  private final Duration window = scale.seconds(4, 1);

  public RegressionBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "regression";
  }

  @Override
  public List<String> rows() {
    return Stream.of(HotPath.values()).map(HotPath::row).toList();
  }

  @Override
  public List<String> method() {
    String introduction =
        """
        The build and the last release (%s) each run a mesh with their default flags. Each warms up
        until its JIT compilers are idle, for at most %d turns. Then they run %d pairs of turns, and
        swap places after each pair. A turn lasts %d s, or one burst or model. A ratio is the median
        of the pairs' build / release, for the time and for the nodes' CPU time of one request, token
        or model. The worse of the two is the figure. After a miss the row starts again with new
        processes, for at most %d attempts, of which the best counts. A quick run hardly warms up, so
        it gives no verdict. Rows:
        """
            .formatted(ReleasedDistribution.LAST, maxWarmUps, pairs, window.toSeconds(), attempts);
    return Stream.concat(
            introduction.lines(),
            Stream.of(HotPath.values()).map(path -> path.row() + ": " + path.method))
        .toList();
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws InterruptedException {
    for (HotPath path : HotPath.values()) {
      if (rows.contains(path.row())) {
        System.out.println(path.row() + ":");
        try {
          Readings readings = bestOf(attempts, () -> attempt(checkout, path));
          print(readings.values());
          findings.add(path.row(), readings.values());
        } catch (IOException | RuntimeException e) {
          System.out.println("  aborted: " + e);
        }
      }
    }
  }

  /** Repeats a comparison until it meets the limit, and returns the readings of the best. */
  static Readings bestOf(int maxAttempts, Attempt attempt)
      throws IOException, InterruptedException {
    Ratios best = attempt.run();
    Readings readings = new Readings().with("attempt_1", best.worse());
    for (int i = 2; i <= maxAttempts && best.worse() > RATIO_AT_MOST; i++) {
      Ratios next = attempt.run();
      readings.with("attempt_" + i, next.worse());
      best = next.worse() < best.worse() ? next : best;
    }
    return readings.with("time_ratio", best.time()).with("cpu_ratio", best.cpu());
  }

  private Ratios attempt(Checkout checkout, HotPath path) throws IOException, InterruptedException {
    try (Installation release = install(checkout, Version.LAST_RELEASE, path);
        Installation build = install(checkout, Version.BUILD, path);
        Workload ofRelease = path.prepare(checkout, start(release), window);
        Workload ofBuild = path.prepare(checkout, start(build), window)) {
      warmUp("release", release.mesh(), ofRelease.turn());
      warmUp("build", build.mesh(), ofBuild.turn());
      return compare(pairs, ofBuild.turn(), ofRelease.turn());
    }
  }

  private static Installation install(Checkout checkout, Version version, HotPath path)
      throws IOException, InterruptedException {
    return Installation.create(checkout, version, path.nodes, "--no-default-placement");
  }

  private static LocalMesh start(Installation installation)
      throws IOException, InterruptedException {
    installation.awaitClassArchive();
    installation.mesh().startAll();
    installation.mesh().awaitMembers();
    return installation.mesh();
  }

  private void warmUp(String label, LocalMesh mesh, Turn turn)
      throws IOException, InterruptedException {
    new JitActivity(mesh.nodes().stream().map(NodeProcess::pid).toList())
        .warmUpUntilIdle(
            maxWarmUps,
            number -> {
              var _ = turn.run();
              return label + " warm-up " + number;
            });
  }

  /** Runs pairs of turns, and returns the medians of their ratios. */
  static Ratios compare(int pairs, Turn build, Turn release)
      throws IOException, InterruptedException {
    List<Ratios> all = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      boolean buildFirst = pair % 2 == 0;
      Cost first = (buildFirst ? build : release).run();
      Cost second = (buildFirst ? release : build).run();
      Cost own = buildFirst ? first : second;
      Cost other = buildFirst ? second : first;
      Ratios ratios =
          new Ratios(own.seconds() / other.seconds(), own.cpuSeconds() / other.cpuSeconds());
      System.out.printf("  pair %d: time %.3f, CPU %.3f%n", pair + 1, ratios.time(), ratios.cpu());
      all.add(ratios);
    }
    return new Ratios(
        Median.of(all.stream().mapToDouble(Ratios::time).toArray()),
        Median.of(all.stream().mapToDouble(Ratios::cpu).toArray()));
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return rows().stream()
        .map(row ->
            findings.atMost(row + "_ratio", RATIO_AT_MOST, row + ".time_ratio", row + ".cpu_ratio"))
        .toList();
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of();
  }
}
