// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.fleet;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Measures whether a ship's costs stay the same as its fleet grows. */
public final class FleetBench extends RowBenchmark {
  private static final int FEW_SHIPS = 4;
  private static final List<String> COSTS = List.of("gb_month", "heap_mb", "disk_kb_per_s");

  /** Creates the benchmark for a full or quick run. */
  public FleetBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "fleet";
  }

  private int manyShips() {
    return scale.of(32, 8);
  }

  /** These take a core about a quarter of an hour. {@code deploy/storm --ships} plays more. */
  private int virtualShips() {
    return scale.of(32, 4);
  }

  private Duration window() {
    return scale.seconds(720, 180);
  }

  @Override
  public List<String> method() {
    return """
    A head office has three nodes. Each ship has one node behind a NAT, the fleet guide's Site, and
    20 models. Every fourth ship is away for two of three minutes, and the others are measured.
    few, many: %d and %d ships of real processes in network namespaces, with a console open. For %d s,
      the IP bytes on each uplink and each node's disk writes are counted; then its live heap, and
      its connections to the office's mesh ports. Each reading is that of the worst ship, but the
      bytes of each kind, which the nodes count, are means. Both fleets run at the same time.
    virtual: %d ships of whole nodes in virtual time, as `deploy/storm --ships` plays them.
    growth is the highest ratio of many to few among traffic, heap and disk writes. return_growth is
    that ratio for the bytes of a ship that comes and goes.
    """
        .formatted(FEW_SHIPS, manyShips(), window().toSeconds(), virtualShips())
        .lines()
        .toList();
  }

  @Override
  public List<String> rows() {
    return List.of("few", "many", "virtual");
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    runRealRows(checkout, Stream.of("many", "few").filter(rows::contains).toList(), findings);
    if (rows.contains("virtual")) {
      report("virtual", playVirtually(checkout), findings);
    }
  }

  /** These rows mostly wait, and count only bytes and connections, so they share their window. */
  private void runRealRows(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    if (rows.isEmpty()) {
      return;
    }
    Optional<String> missing = WanBed.missing();
    if (missing.isPresent()) {
      System.out.println("  skipped: " + missing.get());
      rows.forEach(row -> findings.skip(row, missing.get()));
      return;
    }
    List<Integer> sizes =
        rows.stream().map(row -> row.equals("few") ? FEW_SHIPS : manyShips()).toList();
    System.out.println("measuring fleets of " + sizes + " real ships");
    List<Readings> readings = RealFleet.measure(checkout, sizes, window());
    for (int i = 0; i < rows.size(); i++) {
      report(rows.get(i), readings.get(i).values(), findings);
    }
  }

  private static void report(String row, Map<String, Double> readings, Findings findings) {
    System.out.println(row + ":");
    print(readings);
    findings.add(row, readings);
  }

  /** Returns no readings if the storm was aborted. */
  private Map<String, Double> playVirtually(Checkout checkout)
      throws IOException, InterruptedException {
    String heap = "STORM_JAVA_OPTS=-Xmx" + (1_500 + 100 * virtualShips()) + "m";
    Command storm =
        Command.run(
            checkout.root(),
            Duration.ofHours(1),
            List.of(
                "env",
                heap,
                "deploy/storm",
                "--ships=" + virtualShips(),
                "--seed=" + scale.seed(),
                "--minutes=1",
                "--faults=none"));
    storm.out().lines().forEach(line -> System.out.println("  " + line));
    Map<String, Double> readings = new LinkedHashMap<>();
    storm
        .out()
        .lines()
        .filter(line -> line.startsWith("fleet "))
        .flatMap(line -> Arrays.stream(line.split(" ", -1)).skip(1))
        .map(reading -> reading.split("=", 2))
        .forEach(parts -> readings.put(parts[0], Double.valueOf(parts[1])));
    return readings;
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    double growth =
        COSTS.stream()
            .mapToDouble(cost -> findings.value("many." + cost) / findings.value("few." + cost))
            .max()
            .orElseThrow();
    return List.of(
        findings.atMost(
            "idle_gb_month", 1, "few.gb_month", "many.gb_month", "virtual.idle_gb_month"),
        ofRows(findings, Figure.reported("growth", growth), "few", "many"),
        findings.atMost("connections", 8, "few.connections", "many.connections").counted(),
        findings.none("ship_voters", "few.ship_voters", "many.ship_voters", "virtual.ship_voters"),
        findings.atMost("back_s", 60, "virtual.links_back_s", "virtual.office_back_s"),
        findings.none("onboard_failed", "virtual.onboard_failed"),
        findings.atMost("revoke_s", 10, "virtual.revoke_s"),
        findings.atMost("status_s", 2, "virtual.status_s"),
        findings.atMost("copies", 1.1, "virtual.copies"));
  }

  private static Figure ofRows(Findings findings, Figure figure, String... rows) {
    return Arrays.stream(rows).anyMatch(findings.skipped()::containsKey)
        ? Figure.skipped(figure.name())
        : figure;
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    double returnGrowth = findings.value("many.return_kb") / findings.value("few.return_kb");
    return List.of(ofRows(findings, Figure.reported("return_growth", returnGrowth), "few", "many"));
  }
}
