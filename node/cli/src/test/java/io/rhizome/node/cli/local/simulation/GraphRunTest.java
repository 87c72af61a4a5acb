// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.RequestResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class GraphRunTest {
  private static final long SECOND = 1_000_000_000L;

  @TempDir Path directory;

  private MeshResult run(String yaml) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("test.yaml"),
            "kind: mesh\nduration: 1m\nlatencies: {rtt: 20ms, jitter: 0}\n" + yaml);

    return MeshRun.run(MeshFiles.load(file.toString(), Files.readString(file), note -> {}), 1);
  }

  private static List<RequestResult> from(MeshResult result, String site, long afterSeconds) {
    List<RequestResult> requests =
        result.requests().stream()
            .filter(r -> r.entrySite().equals(site) && r.arrivedNanos() > afterSeconds * SECOND)
            .toList();
    assertThat(requests).isNotEmpty();
    return requests;
  }

  @Test
  void goesAroundACutLinkWithoutLosingARequest() throws IOException {
    MeshResult result = run("models: [{name: m, holders: c}]\ntimeline: [{at: 10s, cut: [a, c]}]");

    assertThat(result.requests()).allMatch(RequestResult::isAnswered);
    assertThat(from(result, "a", 10)).allMatch(r -> r.relays().equals(List.of("b")));
  }

  @Test
  void aLineCarriesRequestsOverEightLinksAndCountsBytesOnEach() throws IOException {
    MeshResult result =
        run("graph: {shape: line, sites: 10}\nmodels: [{name: m, holders: s1, constant: true}]");

    assertThat(from(result, "s9", 0))
        .allMatch(r ->
            r.relays().size() == 7 && r.bytes() > 8 * 11_000 && r.latencyNanos() > 180_000_000);
    assertThat(from(result, "s10", 0)).noneMatch(RequestResult::isAnswered);
    assertThat(result.links()).hasSize(18);
  }

  @Test
  void leavesASlowDirectLinkForAFastDetour() throws IOException {
    MeshResult result =
        run(
            """
            graph: {shape: ring, sites: 3, links: [{between: [s1, s3], rtt: 600ms}]}
            models: [{name: m, holders: s3}]
            """);

    assertThat(from(result, "s1", 0)).allMatch(r -> r.relays().equals(List.of("s2")));
  }

  @Test
  void followsATraceOfContacts() throws IOException {
    Files.writeString(
        directory.resolve("contacts"),
        "ship pier 0 99\npier town 0 99\ntown buoy 0 99\nboat ship 0 30\nboat buoy 10 99\n");

    MeshResult result = run("graph: {contacts: contacts}\nmodels: [{name: m, holders: town}]");

    assertThat(from(result, "boat", 0).get(0).relays()).containsExactly("ship", "pier");
    assertThat(from(result, "boat", 40)).allMatch(r -> r.relays().equals(List.of("buoy")));
  }

  @Test
  void aModelCrossesEachLinkOfALineOnce() throws IOException {
    MeshResult result =
        run(
            """
            graph: {shape: line, sites: 6}
            tiers: {edge: {bandwidth: 20Mbit}}
            models: [{name: m, holders: s1, size: 20MB}]
            timeline: [{at: 1s, load: {model: m, on: edge}}]
            """);

    // Headers add about 7%.
    assertThat(result.links())
        .allMatch(link -> link.modelBytes() < 22e6)
        .filteredOn(link -> link.modelBytes() > 20e6)
        .hasSize(5);
  }

  @Test
  void lossLowersTheRateOfALinkAsMathisPredicts() throws IOException {
    MeshResult result =
        run(
            """
            graph: {links: [{between: [a, b], rtt: 100ms, loss: 1%}]}
            sites: [{name: b, users: 0}]
            models: [{name: m, holders: b, request: 168KB, constant: true}]
            workload: {rate: 0.2}
            """);

    // 1,448 bytes × 1.22 / (100 ms × √0.01) are 177 kB/s, and the request has 177 kB with headers.
    assertThat(result.millis(RequestResult::latencyNanos, 0.1))
        .isCloseTo(1_000 + 100 + 20, within(25.0));
  }

  @Test
  void aSiteThatTheScenarioListsMayJoinAShape() throws IOException {
    MeshResult result =
        run(
            "sites: [gate]\ngraph: {shape: line, sites: 3, links: [{between: [gate, s3]}]}\nmodels: [{name: m, holders: s1}]");

    assertThat(from(result, "gate", 0))
        .allMatch(r -> r.links() == 3 && r.path().equals(List.of("gate", "s3", "s2", "s1")));
  }

  @Test
  void namesTheLinesOfAFileAndOfAStepThatDoNotFit() throws IOException {
    Files.writeString(directory.resolve("contacts"), "a b 0 10\nb cc 0 99\n");

    assertThatThrownBy(() -> run("sites: [a, b, c]\ngraph: {contacts: contacts}"))
        .hasMessageContainingAll(
            "test.yaml:5: graph: nothing declares the site 'cc'", "contacts:2)");
    assertThatThrownBy(() -> run("graph: {contacts: contacts}\ntimeline: [{at: 20s, cut: [a, b]}]"))
        .hasMessageContaining("'a' has no link to 'b' while this step lasts");
  }

  @Test
  void namesTheLineOfATraceThatUsesAnUnknownSite() throws IOException {
    Files.writeString(directory.resolve("trace.csv"), "time_s,site\n0,a\n1,x\n");

    assertThatThrownBy(() -> run("sites: [a, b]\nworkload: {trace: trace.csv}"))
        .hasMessageContainingAll("there is no site 'x'", "trace.csv:3)");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          graph: {} | a graph needs shape
          graph: {shape: line, linksLast: 1m} | needs the shape geometric
          graph: {positions: walk.csv} | need each other
          graph: {shape: line}~sites: [x1] | there is no site in the graph 'x1'
          graph: {shape: line}~workload: {via: s1} | remove workload.via
          graph: absent.csv | no such file
          graph:~  shape: line~  links: [{between: [s1, s22]}] | test.yaml:6: graph.links[0].between: nothing declares the site 's22'
          sites: [a, b]~graph: {links: [{between: [a, b]}, {between: [b, c]}]} | test.yaml:5: graph.links[1].between: nothing declares
          graph:~  links:~  - {between: [a, b]}~  - {between: [b, a]} | test.yaml:7: graph.links[1]: the link between 'b' and 'a' appears twice
          graph: {shape: line}~timeline:~- {at: 1s, cut: [s1, s3]} | test.yaml:6: timeline[0].cut: 's1' has no link to 's3'
          graph: {shape: line}~timeline: [{at: 1s, delay: {from: s1, to: [s2, s3], by: 1s}}] | test.yaml:5: timeline[0].delay: 's3' has no link to 's1'
          graph: {shape: random, neighbours: 0}~timeline: [{at: 1s, isolate: s1}] | test.yaml:5: timeline[0].isolate: 's1' has no link to another site
          """)
  void namesTheFaultOfAGraph(String lines, String message) {
    assertThatThrownBy(() -> run(lines.replace('~', '\n'))).hasMessageContaining(message);
  }
}
