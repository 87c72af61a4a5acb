// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** Counts the promises that a mesh breaks under faults, in virtual time and with real processes. */
public final class StormBench extends RowBenchmark {
  private static final String VIRTUAL = "virtual";
  private static final String REAL = "real";
  private static final int DEFAULT_SEEDS = 50;

  private final int playedSeeds;

  /**
   * Creates the benchmark for a full or quick run.
   *
   * @param seeds the number of virtual storms, if not the default
   */
  public StormBench(Scale scale, OptionalInt seeds) {
    super(scale);
    this.playedSeeds = seeds.orElse(DEFAULT_SEEDS);
  }

  @Override
  public String name() {
    return "storm";
  }

  private int realStorms() {
    return scale.of(3, 1);
  }

  private Duration realLength() {
    return scale.seconds(600, 180);
  }

  @Override
  public List<String> method() {
    return """
    virtual: deploy/storm runs %,d seeds from first_seed on, each for ten virtual minutes on the mesh that it chooses.
      repeatable: a seed gives the same history twice. daemon_share: the lines of the daemon
      that ran. speedup: virtual over real time.
    real: %d times, seven node processes at four sites get %d minutes of faults, from first_seed on.
      One node is behind a NAT, three share a job store, and with an odd seed two run the last release. Clients send
      tensors, chats, jobs and MQTT messages, while operators write policy, revoke keys and roll
      out a version. Processes, links, disks, clocks, engines, the broker and the webhook fail,
      alone and in pairs. real_violations: the broken invariants, during the faults and after.
    """
        .formatted(playedSeeds, realStorms(), realLength().toMinutes())
        .lines()
        .toList();
  }

  @Override
  public List<String> rows() {
    return List.of(VIRTUAL, REAL);
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    if (rows.contains(VIRTUAL)) {
      System.out.println(VIRTUAL + ":");
      findings.add(VIRTUAL, withFirstSeed(VirtualStorms.run(checkout, scale.seed(), playedSeeds)));
    }
    if (rows.contains(REAL)) {
      System.out.println(REAL + ":");
      Optional<String> missing = StormMesh.missing(StormMesh.Purpose.STORM);
      if (missing.isPresent()) {
        System.out.println("  skipped: " + missing.get());
        findings.skip(REAL, missing.get());
      } else {
        findings.add(REAL, withFirstSeed(runRealStorms(checkout)));
      }
    }
  }

  /** Adds the first seed to a row, because a later run with another seed may keep the row. */
  private Map<String, Double> withFirstSeed(Map<String, Double> readings) {
    Map<String, Double> seeded = new LinkedHashMap<>(readings);
    seeded.put("first_seed", (double) scale.seed());
    return seeded;
  }

  /** Returns the sums of the storms' readings. */
  private Map<String, Double> runRealStorms(Checkout checkout)
      throws IOException, InterruptedException {
    Map<String, Double> sums = new LinkedHashMap<>();
    for (int i = 0; i < realStorms(); i++) {
      Readings storm = Storm.run(checkout, scale.seed() + i, realLength()).with("storms", 1);
      storm.values().forEach((name, value) -> sums.merge(name, value, Double::sum));
    }
    print(sums);
    return sums;
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.reported("seeds", "virtual.seeds").counted(),
        findings.none("violations", "virtual.violations"),
        findings.isTrue("repeatable", "virtual.repeatable"),
        findings.reported("daemon_share", "virtual.daemon_share"),
        findings.none("real_violations", "real.violations"),
        findings.reported("speedup", "virtual.speedup"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return Stream.of("faults", "requests", "writes", "jobs", "messages")
        .map(count -> findings.atLeast("real_" + count, 1, "real." + count).counted())
        .toList();
  }
}
