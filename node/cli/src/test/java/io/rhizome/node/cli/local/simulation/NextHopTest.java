// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.simulator.hop.NextHopRouter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class NextHopTest {
  @TempDir Path directory;

  /** Tries to leap to the destination. */
  public static final class Leap implements NextHopRouter {
    @Override
    public String route(NextHopRouter.Packet packet, NextHopRouter.Site site) {
      return packet.destination();
    }
  }

  /** Has a hook with a mistyped name. */
  public static final class Deaf implements NextHopRouter {
    @Override
    public String route(NextHopRouter.Packet packet, NextHopRouter.Site site) {
      return site.neighbours().get(0).name();
    }

    public void onAcknowledge(
        NextHopRouter.Packet packet, String neighbour, double elapsedMs, double value) {}
  }

  /** Has a hook with an abbreviated name. */
  public static final class Curt implements NextHopRouter {
    @Override
    public String route(NextHopRouter.Packet packet, NextHopRouter.Site site) {
      return site.neighbours().get(0).name();
    }

    public double ack(NextHopRouter.Packet packet, NextHopRouter.Site site) {
      return 1;
    }
  }

  /** Chooses packets, but does not implement the interface for that. */
  public static final class Unheard implements NextHopRouter {
    @Override
    public String route(NextHopRouter.Packet packet, NextHopRouter.Site site) {
      return site.neighbours().get(0).name();
    }

    public NextHopRouter.Packet nextPacket(
        NextHopRouter.Neighbour neighbour,
        List<NextHopRouter.Packet> packets,
        NextHopRouter.Site site) {
      return packets.get(0);
    }
  }

  private String ring() throws IOException {
    return Files.writeString(
            directory.resolve("ring.yaml"),
            """
            kind: mesh
            duration: 20s
            warmUp: 10s
            graph: {shape: ring, sites: 5}
            latencies: {rtt: 10ms}
            models: [{name: m, holders: s1}]
            workload: {rate: 3, warmUp: 0s}
            timeline: [{at: 10s, cut: [s1, s2]}]
            """)
        .toString();
  }

  private static List<JsonNode> runs(String... arguments) throws IOException {
    SimOutput output = SimOutput.of(arguments);
    assertThat(output.status()).as(output.err()).isZero();
    return output.json().stream().filter(line -> line.has("hash")).toList();
  }

  private static void requirePython() {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(":", -1))
            .anyMatch(folder -> Files.isExecutable(Path.of(folder, "python3"))),
        "python3 is not on the PATH");
  }

  @Test
  void qRoutingCarriesALoadAtWhichShortestPathsCollapse() throws IOException {
    List<JsonNode> runs =
        runs(
            "irregular-grid",
            "--next-hop=shortest_path",
            "--next-hop=q_routing",
            "--set=duration=10s",
            "--json");

    assertThat(runs.get(0).get("failed").asDouble())
        .isGreaterThan(0.1 * runs.get(0).get("requests").asInt());
    assertThat(runs.get(1).get("failed").asInt()).isZero();
    assertThat(runs.get(1).get("mean_ms").asDouble()).isLessThan(500);
  }

  @Test
  void theExampleInPythonMakesTheChoicesOfTheBuiltInRouter() throws IOException {
    requirePython();

    List<JsonNode> runs =
        runs(
            ring(),
            "--next-hop=q_routing",
            "--next-hop=../../docs/example-plugin/q_hops.py",
            "--set=next-hop.rate=0.7",
            "--json");

    assertThat(runs.get(1).get("hash")).isEqualTo(runs.get(0).get("hash"));
    assertThat(runs.get(1).get("failed").asInt()).isZero();
  }

  @Test
  void aPythonRouterMayAdvertiseAndLetAPacketWait() throws IOException {
    requirePython();
    Path router =
        Files.writeString(
            directory.resolve("vector.py"),
            """
            class NextHopRouter:
                def __init__(self):
                    self.heard = {}
                def far(self, via, to):
                    return self.heard.get(via.name, {}).get(to, 9)
                def advertise(self, site):
                    known = {to for advert in self.heard.values() for to in advert}
                    return {to: 1 + min(self.far(n, to) for n in site.neighbours) for to in known} | {site.name: 0}
                def on_advert(self, neighbour, advert):
                    self.heard[neighbour] = advert
                def route(self, packet, site):
                    assert site.queued[packet.destination] > 0
                    if packet.age_ms > 0:
                        return min(site.neighbours, key=lambda n: self.far(n, packet.destination))
            """);

    JsonNode run = runs(ring(), "--next-hop=" + router, "--set=timeline=[]", "--json").get(0);

    assertThat(run.get("failed").asInt()).isZero();
    assertThat(run.get("p50_ms").asDouble()).isBetween(1_000.0, 2_100.0);
  }

  @Test
  void backpressureCarriesNearlyTheSumOfBothPathsOfADiamond() throws IOException {
    List<JsonNode> runs =
        runs(
            "diamond",
            "--next-hop=shortest_path",
            "--next-hop=backpressure",
            "--next-hop=backpressure:bias=0",
            "--set=workload.rate=33",
            "--json");

    // The paths carry 23.0 and 11.5 requests a second.
    assertThat(answeredPerSecond(runs.get(0))).isLessThan(23.1);
    assertThat(answeredPerSecond(runs.get(1))).isBetween(0.93 * 34.5, 34.6);
    assertThat(answeredPerSecond(runs.get(2))).isBetween(0.93 * 34.5, 34.6);
  }

  private static double answeredPerSecond(JsonNode run) {
    return (run.get("requests").asInt() - run.get("failed").asInt()) / 120.0;
  }

  @Test
  void backpressureInPythonMakesTheChoicesOfTheBuiltInRouter() throws IOException {
    requirePython();

    List<JsonNode> runs =
        runs(
            "diamond",
            "--next-hop=backpressure",
            "--next-hop=../../docs/example-plugin/backpressure.py",
            "--set=duration=10s",
            "--set=timeline=[{at: 4s, cut: [a, c], lasts: 2s}]",
            "--json");

    assertThat(runs.get(1).get("hash")).isEqualTo(runs.get(0).get("hash"));
  }

  @Test
  void aRouterSeesTheQueueOfEachLinkAndMayTakeItsNewestPacket() throws IOException {
    requirePython();
    Files.writeString(directory.resolve("four.csv"), "time_s,site\n0,a\n0.1,a\n0.2,a\n0.3,a\n");
    Path scenario =
        Files.writeString(
            directory.resolve("thin.yaml"),
            """
            kind: mesh
            warmUp: 10s
            graph: {links: [{between: [a, b], bandwidth: 1Mbit}]}
            models: [{name: m, holders: b, request: 100KB}]
            workload: {trace: four.csv}
            """);
    Path router =
        Files.writeString(
            directory.resolve("lifo.py"),
            """
            class NextHopRouter:
                def route(self, packet, site):
                    (link,) = site.neighbours
                    assert site.queued[link.name] > link.queued.get(link.name, 0)
                    assert packet.bytes < 100_000 or 0 <= site.time_ms < 301
                    return link
                def next_packet(self, neighbour, packets, site):
                    assert site.queued == neighbour.queued == {neighbour.name: len(packets)}
                    return packets[-1]
            """);

    var _ = runs(scenario.toString(), "--next-hop=" + router, "--csv=" + directory, "--json");

    assertThat(
            ResultTable.read(directory.resolve("requests.csv")).stream()
                .sorted(Comparator.comparingDouble(row -> ResultTable.number(row, "latency_ms"))))
        .extracting("request")
        .containsExactly("0", "3", "2", "1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --next-hop | NextHopRouter | def on_acknowledge(self, *a): pass  | mine.py:3: on_acknowledge is no hook of a NextHopRouter, so nothing calls it; name it on_acknowledged
          --next-hop | NextHopRouter | def advertize(self, site): pass     | name it advertise
          --next-hop | NextHopRouter | def nextPacket(self, *a): pass      | name it next_packet
          --next-hop | NextHopRouter | def ack(self, packet, site): pass   | name it acknowledge
          --next-hop | NextHopRouter | def on_drop(self, packet): pass     | the hooks are route, next_packet,
          --next-hop | NextHopRouter | pass~def on_advert(self, *a): pass  | mine.py:4: on_advert is outside the class
          --next-hop | NextHopRouter | def next_packet(self, *a): return 7 | next_packet returned 7
          --router   | Router        | def on_outcomes(self, o): pass      | mine.py:3: on_outcomes is no hook of a Router
          """)
  void namesTheFaultOfAPythonHook(String option, String name, String method, String message)
      throws IOException {
    requirePython();
    Path router =
        Files.writeString(
            directory.resolve("mine.py"),
            "class %s:\n  def route(self, a, b): pass\n  %s\n"
                .formatted(name, method.replace('~', '\n')));

    SimOutput output = SimOutput.of(ring(), option, router.toString());

    assertThat(output.status()).isOne();
    assertThat(output.err()).contains(message);
  }

  @ParameterizedTest
  @CsvSource({
    "io.rhizome.node.cli.local.simulation.NextHopTest$Leap, which is no neighbour",
    "io.rhizome.node.cli.local.simulation.NextHopTest$Deaf, override onAcknowledged",
    "io.rhizome.node.cli.local.simulation.NextHopTest$Unheard, override nextPacket of LinkScheduler",
    "io.rhizome.node.cli.local.simulation.NextHopTest$Curt, override acknowledge",
    "backpressure:bias=-1, bias must be a number of 0 or more",
    "java.lang.String, write a public class that implements",
    "qrouting, there is no such router",
    "q_routing:rate=2, rate must be a number from 0 to 1",
    "shortest_path:x=1, there is no parameter",
    "absent.py, a class NextHopRouter"
  })
  void namesTheFaultOfARouter(String router, String message) throws IOException {
    SimOutput output = SimOutput.of(ring(), "--next-hop", router);

    assertThat(output.status()).isNotZero();
    assertThat(output.err()).contains(message);
  }

  @Test
  void namesAMistypedHookThatIsTheOnlyOne() throws IOException {
    requirePython();
    Path router =
        Files.writeString(
            directory.resolve("mine.py"),
            "class NextHopRouter:\n  def nextPacket(self, *a): pass\n");

    assertThat(SimOutput.of(ring(), "--next-hop", router.toString()).err())
        .contains("mine.py:2: nextPacket is no hook", "name it next_packet");
  }

  @Test
  void namesTheOptionForARouterOfNextHops() throws IOException {
    SimOutput output = SimOutput.of(ring(), "--router", "backpressure:bias=2");

    assertThat(output.status()).isEqualTo(2);
    assertThat(output.err()).contains("write --next-hop backpressure:bias=2");
  }
}
