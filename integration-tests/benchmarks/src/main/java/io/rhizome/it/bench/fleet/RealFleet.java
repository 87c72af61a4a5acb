// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.fleet;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.RealMesh;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A head office and ships of real processes on the wide-area test bed. */
final class RealFleet {
  private static final int OFFICE_NODES = 3;
  private static final int MODELS = 20;
  private static final WanLink SATELLITE = WanLink.ofMillis(300);
  private static final Duration SETTLING = Duration.ofMinutes(3);
  private static final Duration CONSOLE_PERIOD = Duration.ofSeconds(5);
  private static final Duration LIMIT = Duration.ofMinutes(10);

  /** The documents of the fleet guide. */
  private static final String GUIDE =
      """
      {kind: Site, name: ships, spec: {sites: "ship*", tier: edge, region: sea, policyExcerpt: true, uplink: {pricePerGb: 8, monthlyCapGb: 100}}}
      ---
      {kind: Placement, name: on-board, spec: {model: "*", nodes: 'tier = "edge"', replicas: {min: 2, per: site}}}
      """;

  private final WanMesh mesh;
  private final List<WanNode> ships = new ArrayList<>();

  /** What a ship has used since its start. */
  private record Totals(double linkBytes, double gossipBytes, double diskBytes) {}

  private RealFleet(WanMesh mesh) {
    this.mesh = mesh;
  }

  /** Founds a fleet, and measures its worst ship for a time. */
  static Readings measure(Checkout checkout, int shipCount, Duration window)
      throws IOException, InterruptedException {
    try (WanMesh mesh = WanMesh.create(checkout, RealFleet::addOffice)) {
      RealFleet fleet = new RealFleet(mesh);
      fleet.start(shipCount);
      fleet.watch(window.compareTo(SETTLING) < 0 ? window : SETTLING);
      return fleet.measure(window);
    }
  }

  private static List<WanHost> addOffice(WanBed bed) throws IOException, InterruptedException {
    WanSite office = bed.addSite("hq", WanLink.ofMillis(0));
    List<WanHost> hosts = new ArrayList<>();
    for (int i = 0; i < OFFICE_NODES; i++) {
      hosts.add(office.addHost());
    }
    return hosts;
  }

  private void start(int shipCount) throws IOException, InterruptedException {
    mesh.startAll();
    mesh.awaitMembers();
    Path documents = Files.writeString(mesh.directory().resolve("fleet.yaml"), GUIDE);
    operate("apply", "-f", documents.toString());
    for (int i = 1; i <= MODELS; i++) {
      operate(
          "model",
          "push",
          "--engine",
          "echo",
          "--name",
          "model-" + i,
          "--input",
          "x:FP32[-1]",
          "--output",
          "y:FP32[-1]");
    }
    // The ships come last, so that they load their models one after another.
    for (int i = 1; i <= shipCount; i++) {
      WanNode ship = mesh.add(mesh.bed().addNatSite("ship" + i, SATELLITE).addHost());
      ship.process()
          .join(
              operate("token", "create", "--label", "site=ship" + i, "--label", "region=sea")
                  .out()
                  .strip());
      ship.awaitReady();
      ships.add(ship);
    }
    Awaitility.await("all models on all ships")
        .pollInSameThread()
        .pollInterval(CONSOLE_PERIOD)
        .atMost(LIMIT)
        .until(
            () ->
                operate("model", "ls", "--json").json().findValues("ready_on").stream()
                        .filter(holders -> holders.size() > shipCount) // The office keeps its copy.
                        .count()
                    == MODELS);
  }

  private Command operate(String... arguments) {
    return RealMesh.repeatUntilDone(() -> mesh.node(1).tryToOperateInProcess(arguments));
  }

  private String ask(String path) throws IOException, InterruptedException {
    HttpResponse<String> answer = mesh.node(1).get("/admin/v1/" + path);
    if (answer.statusCode() != 200) {
      throw new IOException("the office's " + path + " failed: " + answer.body());
    }
    return answer.body();
  }

  private boolean roams(WanNode ship) {
    return ships.indexOf(ship) % 4 == 3;
  }

  /** Polls as an open console does. Every fourth ship is away for two of three minutes. */
  private void watch(Duration time) throws IOException, InterruptedException {
    long began = System.nanoTime();
    for (Duration passed = Duration.ZERO;
        passed.compareTo(time) < 0;
        passed = Duration.ofNanos(System.nanoTime() - began)) {
      boolean away = passed.toMinutes() % 3 < 2;
      ships.stream()
          .filter(this::roams)
          .map(ship -> ship.host().site())
          .forEach(away ? WanSite::cut : WanSite::restore);
      ask("mesh?limit=300");
      ask("problems");
      Thread.sleep(CONSOLE_PERIOD.toMillis());
    }
  }

  private Readings measure(Duration window) throws IOException, InterruptedException {
    Map<WanNode, Totals> before = new LinkedHashMap<>();
    for (WanNode ship : ships) {
      if (!roams(ship)) {
        before.put(ship, totals(ship));
      }
    }
    long began = System.nanoTime();
    watch(window);
    double seconds = (System.nanoTime() - began) / 1e9;
    Map<String, DoubleSummaryStatistics> found = new LinkedHashMap<>();
    BiConsumer<String, Double> add =
        (name, value) ->
            found.computeIfAbsent(name, first -> new DoubleSummaryStatistics()).accept(value);
    for (Map.Entry<WanNode, Totals> ship : before.entrySet()) {
      Totals now = totals(ship.getKey());
      add.accept(
          "gb_month",
          (now.linkBytes() - ship.getValue().linkBytes())
              / seconds
              * Duration.ofDays(30).toSeconds()
              / 1e9);
      add.accept(
          "gossip_bytes_per_s", (now.gossipBytes() - ship.getValue().gossipBytes()) / seconds);
      add.accept("disk_kb_per_s", (now.diskBytes() - ship.getValue().diskBytes()) / seconds / 1e3);
    }
    List<String> connections = officeConnections();
    String voters = new ObjectMapper().readTree(ask("policy/status")).required("voters").toString();
    int shipVoters = 0;
    for (WanNode ship : ships) {
      shipVoters += voters.contains(ship.process().key().id().toString()) ? 1 : 0;
    }
    for (WanNode ship : before.keySet()) {
      add.accept("heap_mb", liveHeapBytes(ship) / (1 << 20));
      add.accept(
          "connections",
          (double)
              connections.stream()
                  .filter(
                      line ->
                          line.contains(ship.host().publicAddress() + ":")
                              || line.contains(ship.host().publicAddress() + "]:"))
                  .count());
    }
    Readings readings = new Readings();
    // The simulator's figure, with which that of gossip is compared, is a mean too.
    found.forEach(
        (name, values) ->
            readings.with(name, name.startsWith("gossip") ? values.getAverage() : values.getMax()));
    return readings.with("ship_voters", shipVoters);
  }

  private static Totals totals(WanNode ship) throws IOException, InterruptedException {
    WanSite site = ship.host().site();
    return new Totals(
        (double) (site.bytesIn() + site.bytesOut()),
        sumOfLastWords(
            ship.get("/metrics")
                .body()
                .lines()
                .filter(
                    line ->
                        line.startsWith("rhizome_link_background_bytes_total")
                            && line.contains("kind=\"gossip\""))),
        sumOfLastWords(
            Files.readAllLines(Path.of("/proc/" + ship.process().pid() + "/io")).stream()
                .filter(line -> line.startsWith("write_bytes:"))));
  }

  /** The histogram follows a full collection, and ends with the total. */
  private static double liveHeapBytes(WanNode ship) throws IOException, InterruptedException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    return sumOfLastWords(
        Command.run(
                Path.of("."),
                LIMIT,
                List.of(jcmd, String.valueOf(ship.process().pid()), "GC.class_histogram"))
            .orThrow()
            .out()
            .lines()
            .filter(line -> line.startsWith("Total")));
  }

  private static double sumOfLastWords(Stream<String> lines) {
    return lines
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .reduce(Double::sum)
        .orElse(Double.NaN);
  }

  private List<String> officeConnections() throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    for (int i = 1; i <= OFFICE_NODES; i++) {
      mesh.node(i)
          .host()
          .run(
              LIMIT,
              List.of(
                  "ss", "-Htn", "state", "established", "( sport = :" + WanNode.MESH_PORT + " )"))
          .orThrow()
          .out()
          .lines()
          .forEach(lines::add);
    }
    return lines;
  }
}
