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
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A head office and ships of real processes on the wide-area test bed. */
final class RealFleet {
  private static final int OFFICE_NODES = 3;
  private static final int MODELS = 20;
  private static final WanLink SATELLITE = WanLink.ofMillis(300);
  private static final Duration SETTLING = Duration.ofMinutes(3);
  private static final Duration ROAMING_CYCLE = Duration.ofMinutes(3);
  private static final Duration CONSOLE_PERIOD = Duration.ofSeconds(5);
  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final String KIND_SUFFIX = "_bytes_per_s";

  /** The documents of the fleet guide. */
  private static final String GUIDE =
      """
      {kind: Site, name: ships, spec: {sites: "ship*", tier: edge, region: sea, policyExcerpt: true, uplink: {pricePerGb: 8, monthlyCapGb: 100}}}
      ---
      {kind: Placement, name: on-board, spec: {model: "*", nodes: 'tier = "edge"', replicas: {min: 2, per: site}}}
      """;

  private static final Pattern BACKGROUND_BYTES =
      Pattern.compile("(?m)^rhizome_link_background_bytes_total\\{.*kind=\"(\\w+)\".*} (\\S+)$");

  private final WanMesh mesh;
  private final List<WanNode> ships = new ArrayList<>();

  /** The totals of the ships at the start of the window. */
  private final Map<WanNode, Totals> before = new LinkedHashMap<>();

  /**
   * What a ship has used since its start.
   *
   * @param bytesByKind the node's own count of its background traffic
   */
  private record Totals(
      long atNanos, double linkBytes, Map<String, Double> bytesByKind, double diskBytes) {}

  private RealFleet(WanMesh mesh) {
    this.mesh = mesh;
  }

  /**
   * Founds a fleet of each size on a bed of its own, and measures the worst ship of each in the
   * same window.
   */
  static List<Readings> measure(Checkout checkout, List<Integer> shipCounts, Duration window)
      throws IOException, InterruptedException {
    List<RealFleet> fleets = new ArrayList<>();
    try {
      for (int shipCount : shipCounts) {
        RealFleet fleet = new RealFleet(WanMesh.create(checkout, RealFleet::addOffice));
        fleets.add(fleet);
        fleet.start(shipCount);
      }
      watch(fleets, window.compareTo(SETTLING) < 0 ? window : SETTLING);
      for (RealFleet fleet : fleets) {
        fleet.beginWindow();
      }
      watch(fleets, window);
      List<Readings> readings = new ArrayList<>();
      for (RealFleet fleet : fleets) {
        readings.add(fleet.endWindow());
      }
      return readings;
    } finally {
      fleets.forEach(fleet -> fleet.mesh.close());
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
        .until(() ->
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
  private static void watch(List<RealFleet> fleets, Duration time)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    for (Duration passed = Duration.ZERO;
        passed.compareTo(time) < 0;
        passed = Duration.ofNanos(System.nanoTime() - began)) {
      boolean away = passed.toMinutes() % ROAMING_CYCLE.toMinutes() < 2;
      for (RealFleet fleet : fleets) {
        fleet.ships.stream()
            .filter(fleet::roams)
            .map(ship -> ship.host().site())
            .forEach(away ? WanSite::cut : WanSite::restore);
        fleet.ask("mesh?limit=300");
        fleet.ask("problems");
      }
      Thread.sleep(CONSOLE_PERIOD.toMillis());
    }
  }

  private void beginWindow() throws IOException, InterruptedException {
    for (WanNode ship : ships) {
      before.put(ship, totals(ship));
    }
  }

  private Readings endWindow() throws IOException, InterruptedException {
    Map<String, DoubleSummaryStatistics> found = new LinkedHashMap<>();
    BiConsumer<String, Double> add =
        (name, value) ->
            found.computeIfAbsent(name, first -> new DoubleSummaryStatistics()).accept(value);
    for (Map.Entry<WanNode, Totals> ship : before.entrySet()) {
      Totals then = ship.getValue();
      Totals now = totals(ship.getKey());
      double seconds = (now.atNanos() - then.atNanos()) / 1e9;
      double bytesPerSecond = (now.linkBytes() - then.linkBytes()) / seconds;
      if (roams(ship.getKey())) {
        add.accept("return_kb", bytesPerSecond * ROAMING_CYCLE.toSeconds() / 1e3);
        continue;
      }
      add.accept("gb_month", bytesPerSecond * Duration.ofDays(30).toSeconds() / 1e9);
      add.accept("disk_kb_per_s", (now.diskBytes() - then.diskBytes()) / seconds / 1e3);
      now.bytesByKind()
          .forEach((kind, bytes) ->
              add.accept(
                  kind + KIND_SUFFIX,
                  (bytes - then.bytesByKind().getOrDefault(kind, 0.0)) / seconds));
    }
    List<String> connections = officeConnections();
    String voters = new ObjectMapper().readTree(ask("policy/status")).required("voters").toString();
    int shipVoters = 0;
    for (WanNode ship : ships) {
      shipVoters += voters.contains(ship.process().key().id().toString()) ? 1 : 0;
    }
    for (WanNode ship : ships.stream().filter(each -> !roams(each)).toList()) {
      add.accept("heap_mb", liveHeapBytes(ship) / (1 << 20));
      add.accept(
          "connections",
          (double)
              connections.stream()
                  .filter(line ->
                      line.contains(ship.host().publicAddress() + ":")
                          || line.contains(ship.host().publicAddress() + "]:"))
                  .count());
    }
    Readings readings = new Readings();
    found.forEach((name, values) ->
        readings.with(name, name.endsWith(KIND_SUFFIX) ? values.getAverage() : values.getMax()));
    return readings.with("ship_voters", shipVoters);
  }

  private static Totals totals(WanNode ship) throws IOException, InterruptedException {
    WanSite site = ship.host().site();
    Map<String, Double> bytesByKind = new TreeMap<>();
    BACKGROUND_BYTES
        .matcher(ship.get("/metrics").body())
        .results()
        .forEach(
            line -> bytesByKind.merge(line.group(1), Double.valueOf(line.group(2)), Double::sum));
    return new Totals(
        System.nanoTime(),
        (double) (site.bytesIn() + site.bytesOut()),
        bytesByKind,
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
