// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static io.rhizome.node.cli.local.simulation.ResultTable.number;
import static io.rhizome.node.cli.local.simulation.ResultTable.text;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random scenarios from their text, and judges their CSV files by laws that hold for any
 * network. The laws use no class of the simulator. {@code -Drhizome.laws=N} sets the number of
 * scenarios for each router, and {@code -Drhizome.laws.from=SEED} the first.
 */
@Tag("slow")
class LinkLawsTest {
  private static final double DURATION_MS = 20_000;
  private static final double DEADLINE_MS = 15_000;
  private static final double SERVICE_MS = 5;
  private static final int ANSWER_BYTES = 8_000;

  /** The simulator rounds to nanoseconds. */
  private static final double SLACK_MS = 0.01;

  @TempDir Path directory;

  private final SortedMap<String, Integer> seen = new TreeMap<>();

  @ParameterizedTest
  @ValueSource(strings = {"default", "shortest_path", "q_routing", "backpressure"})
  void randomScenariosObeyTheLawsOfLinks(String router) throws IOException {
    int first = Integer.getInteger("rhizome.laws.from", 1);
    for (int seed = first; seed < first + Integer.getInteger("rhizome.laws", 25); seed++) {
      Network network = new Network(new SplittableRandom(seed));
      Files.writeString(directory.resolve("trace.csv"), network.trace());
      Files.writeString(directory.resolve("contacts.csv"), network.contacts());
      Path file = Files.writeString(directory.resolve("laws.yaml"), network.yaml());
      Path out = directory.resolve("out");

      SimOutput output =
          SimOutput.of(file.toString(), "--next-hop=" + router, "--seeds=" + seed, "--csv=" + out);

      String replay = "seed %d%n%s%s".formatted(seed, network.yaml(), network.contacts());
      assertThat(output.status()).as("%s%s", output.err(), replay).isZero();
      assertThat(new Judge(network, out).violations()).as(replay).isEmpty();
    }
    assertThat(seen)
        .as("the scenarios reach all cases")
        .containsKeys("answered", "expired", "cut", "loss", "relayed");
  }

  private record Period(double fromMs, double untilMs) {}

  private record Sent(int millis, String site, int bytes) {}

  /** A link, whose rate is the least of its own and those of its sites. */
  private record Wire(double bytesPerMs, double delayMs, double loss, List<Period> down) {
    boolean isUp(double millis) {
      return down.stream()
          .noneMatch(period -> period.fromMs() <= millis && millis < period.untilMs());
    }

    /** Returns the next time at which the link may go up or down. */
    double nextChangeMs(double millis) {
      return down.stream()
          .flatMap(period -> Stream.of(period.fromMs(), period.untilMs()))
          .filter(change -> change > millis)
          .min(Double::compare)
          .orElse(Double.POSITIVE_INFINITY);
    }

    /** Returns the most bytes that can cross between two times. */
    double capacity(double fromMs, double untilMs) {
      double bytes = 0;
      for (double at = fromMs; at < untilMs; at = nextChangeMs(at)) {
        bytes += isUp(at) ? bytesPerMs * (Math.min(untilMs, nextChangeMs(at)) - at) : 0;
      }
      return bytes;
    }

    /** Returns the earliest time at which bytes can have arrived; infinite if they never do. */
    double arrivalMs(double fromMs, double bytes) {
      double left = bytes;
      for (double at = fromMs; Double.isFinite(at); at = nextChangeMs(at)) {
        double usableMs = isUp(at) ? Math.max(0, nextChangeMs(at) - at - delayMs) : 0;
        if (usableMs * bytesPerMs >= left) {
          return at + left / bytesPerMs + delayMs;
        }
        left -= usableMs * bytesPerMs;
      }
      return Double.POSITIVE_INFINITY;
    }
  }

  /** A random network with thin links, outages and more load than some links carry. */
  private static final class Network {
    final List<String> sites = new ArrayList<>();
    final Map<Set<String>, Wire> wires = new LinkedHashMap<>();
    final List<Sent> requests = new ArrayList<>();
    private final Map<String, Integer> siteKilobits = new TreeMap<>();
    private final List<String> timeline = new ArrayList<>();
    private final StringBuilder contacts =
        new StringBuilder("source,target,start_s,end_s,rtt_ms,mbit,loss\n");
    private final SplittableRandom random;
    private final boolean graph;
    private final boolean retransmit;

    Network(SplittableRandom random) {
      this.random = random;
      graph = random.nextInt(4) > 0;
      retransmit = random.nextInt(3) > 0;
      for (int i = random.nextInt(3, 7); i > 0; i--) {
        String site = "s" + sites.size();
        siteKilobits.put(site, graph && random.nextBoolean() ? 100_000 : 500 << random.nextInt(4));
        String parent = sites.isEmpty() ? "" : any(sites);
        sites.stream()
            .filter(other -> !graph || other.equals(parent) || random.nextInt(3) == 0)
            .forEach(other -> addWire(other, site));
        sites.add(site);
      }
      for (int i = random.nextInt(1, 5); i > 0; i--) {
        addFault();
      }
      for (int millis = 0; millis < DURATION_MS; millis += random.nextInt(1, 600)) {
        requests.add(new Sent(millis, any(sites), 1_000 << random.nextInt(10)));
      }
    }

    private <T> T any(List<T> items) {
      return items.get(random.nextInt(items.size()));
    }

    private void addWire(String one, String other) {
      int own = 250 << random.nextInt(5);
      int ofSites =
          Math.min(siteKilobits.getOrDefault(one, 0), siteKilobits.getOrDefault(other, 0));
      int rttMs = graph ? 2 << random.nextInt(7) : 40;
      double loss = graph && random.nextInt(5) == 0 ? 0.1 : 0;
      Wire wire =
          new Wire(
              (graph ? Math.min(own, ofSites) : ofSites) / 8.0,
              rttMs / 2.0,
              loss,
              new ArrayList<>());
      wires.put(new TreeSet<>(List.of(one, other)), wire);
      String row = "%s,%s,%%s,%%s,%d,%s,%s\n".formatted(one, other, rttMs, own / 1e3, loss);
      if (graph && random.nextInt(4) == 0) {
        int end = random.nextInt(11, 18);
        int again = end + random.nextInt(1, 6);
        wire.down().add(new Period(1e3 * end, 1e3 * again));
        contacts.append(row.formatted(0, end)).append(row.formatted(again, ""));
      } else {
        contacts.append(row.formatted(0, ""));
      }
    }

    private void addFault() {
      int atMs = random.nextInt(10_000);
      int lastsMs = random.nextInt(3) == 0 ? 1_000_000 : random.nextInt(10, 8_000);
      Period period = new Period(atMs, atMs + lastsMs);
      Set<String> pair = any(List.copyOf(wires.keySet()));
      String site = any(sites);
      String action =
          switch (random.nextInt(6)) {
            case 0 -> "crash: " + site;
            case 1 -> "loss: {share: 20%, sites: " + site + "}";
            case 2 -> {
              wires.keySet().stream()
                  .filter(ends -> ends.contains(site))
                  .forEach(ends -> wire(ends).down().add(period));
              yield "isolate: " + site;
            }
            default -> {
              wire(pair).down().add(period);
              yield "cut: " + pair;
            }
          };
      timeline.add("{at: %dms, lasts: %dms, %s}".formatted(atMs, lastsMs, action));
    }

    Wire wire(Set<String> ends) {
      return Objects.requireNonNull(wires.get(ends), () -> "there is no link " + ends);
    }

    double siteBytesPerMs(String site) {
      return siteKilobits.getOrDefault(site, 0) / 8.0;
    }

    String contacts() {
      return contacts.toString();
    }

    String trace() {
      return requests.stream()
          .map(sent -> "%d,%s,%d\n".formatted(sent.millis(), sent.site(), sent.bytes()))
          .collect(Collectors.joining("", "time_ms,site,bytes\n", ""));
    }

    String yaml() {
      return """
      kind: mesh
      duration: 20s
      warmUp: 15s
      retransmit: %s
      %s
      sites: %s
      models: [{name: m, holders: [s0, s%d], service: 5ms, constant: true, answer: %d}]
      workload: {trace: trace.csv, deadline: 15s}
      timeline: %s
      """
          .formatted(
              retransmit,
              graph ? "graph: {contacts: contacts.csv}" : "latencies: {rtt: 40ms}",
              sites.stream()
                  .map(site ->
                      "{name: %s, bandwidth: %dkbit}".formatted(site, siteKilobits.get(site)))
                  .toList(),
              sites.size() / 3 - 1,
              ANSWER_BYTES,
              timeline);
    }
  }

  /** Bytes that have crossed one direction of a link at some time within a period. */
  private record Crossing(String from, String to, double bytes, Period within) {}

  /** Applies the laws to the results of one run. */
  private final class Judge {
    private final Network network;
    private final Path out;
    private final List<String> violations = new ArrayList<>();
    private final List<Crossing> crossings = new ArrayList<>();

    /** A run goes on to the whole second after its last request. */
    private double endMs = DURATION_MS;

    Judge(Network network, Path out) {
      this.network = network;
      this.out = out;
    }

    List<String> violations() throws IOException {
      List<Map<String, String>> requests = ResultTable.read(out.resolve("requests.csv"));
      require(
          requests.size() == network.requests.size(),
          "each request ends exactly once",
          requests.size());
      for (int i = 0; i < Math.min(requests.size(), network.requests.size()); i++) {
        judgeRequest(network.requests.get(i), requests.get(i));
      }
      judgeEachPeriod();
      ResultTable.read(out.resolve("links.csv")).forEach(this::judgeTotal);
      ResultTable.read(out.resolve("drops.csv")).forEach(this::judgeDrop);
      return violations;
    }

    private void judgeRequest(Sent sent, Map<String, String> row) {
      Period life = new Period(sent.millis(), sent.millis() + number(row, "latency_ms"));
      List<String> path = List.of(text(row, "path").split(">", -1));
      endMs = Math.max(endMs, 1e3 * Math.ceil(life.untilMs() / 1e3));
      seen.merge(text(row, "end"), 1, Integer::sum);
      seen.merge(path.size() > 2 ? "relayed" : "direct", 1, Integer::sum);
      require(number(row, "arrived_ms") == sent.millis(), "each request ends exactly once", row);
      require(number(row, "latency_ms") <= DEADLINE_MS, "a request ends by its deadline", row);
      require(path.get(0).equals(sent.site()), "a path starts at the client", row);
      require(number(row, "links") == path.size() - 1, "links counts the path", row);
      double earliestMs = follow(path, sent.bytes(), life.fromMs(), life);
      if (text(row, "end").equals("answered")) {
        List<String> back = List.of(text(row, "answer_path").split(">", -1));
        require(
            path.get(path.size() - 1).equals(text(row, "site"))
                && back.get(0).equals(text(row, "site"))
                && back.get(back.size() - 1).equals(sent.site()),
            "a request goes to its holder and back",
            row);
        earliestMs = follow(back, ANSWER_BYTES, earliestMs + SERVICE_MS, life);
      }
      require(
          earliestMs <= life.untilMs() + SLACK_MS,
          "nothing is faster than its path: " + earliestMs,
          row);
    }

    /** Returns the earliest time at which bytes can reach the end of a path. */
    private double follow(List<String> path, int bytes, double fromMs, Period life) {
      double millis = fromMs;
      for (int i = 1; i < path.size(); i++) {
        millis = network.wire(Set.of(path.get(i - 1), path.get(i))).arrivalMs(millis, bytes);
        crossings.add(new Crossing(path.get(i - 1), path.get(i), bytes, life));
      }
      return millis;
    }

    /** All that began and ended within a period must fit through its link in that time. */
    private void judgeEachPeriod() {
      for (Crossing first : crossings) {
        Wire wire = network.wire(Set.of(first.from(), first.to()));
        double bytes = 0;
        double siteBytes = 0;
        for (Crossing other :
            crossings.stream()
                .filter(each ->
                    each.from().equals(first.from())
                        && each.within().fromMs() >= first.within().fromMs())
                .sorted(Comparator.comparingDouble(each -> each.within().untilMs()))
                .toList()) {
          double fromMs = first.within().fromMs();
          double untilMs = other.within().untilMs();
          bytes += other.to().equals(first.to()) ? other.bytes() : 0;
          siteBytes += other.bytes();
          require(
              bytes <= wire.capacity(fromMs, untilMs),
              "a link carries at most its rate while it is up",
              first);
          require(
              siteBytes <= network.siteBytesPerMs(first.from()) * (untilMs - fromMs),
              "a site sends at most its rate",
              first);
        }
      }
    }

    private void judgeTotal(Map<String, String> row) {
      double capacity = network.wire(Set.of(text(row, "from"), text(row, "to"))).capacity(0, endMs);
      double payload = number(row, "request_bytes") + number(row, "model_bytes");
      require(payload <= capacity, "a link counts at most its rate: " + capacity, row);
      // Gossip overtakes a message, and only the next one makes up for its time.
      require(
          payload + number(row, "control_bytes") <= 1.02 * capacity + 2_000,
          "gossip takes from the rate: " + capacity,
          row);
    }

    private void judgeDrop(Map<String, String> row) {
      seen.merge(text(row, "reason"), 1, Integer::sum);
      if (text(row, "reason").equals("cut")) {
        Wire wire = network.wires.get(Set.of(text(row, "site"), text(row, "to")));
        require(
            wire == null || !wire.isUp(number(row, "time_ms")),
            "only a link that is down cuts",
            row);
      }
    }

    private void require(boolean holds, String law, Object evidence) {
      if (!holds && violations.size() < 5) {
        violations.add(law + ": " + evidence);
      }
    }
  }
}
