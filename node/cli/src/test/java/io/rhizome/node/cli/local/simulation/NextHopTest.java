// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.simulator.hop.NextHopRouter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  @ParameterizedTest
  @CsvSource({
    "io.rhizome.node.cli.local.simulation.NextHopTest$Leap, which is no neighbour",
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
}
