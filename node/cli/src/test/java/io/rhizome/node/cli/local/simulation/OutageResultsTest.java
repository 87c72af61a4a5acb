// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static io.rhizome.node.cli.local.simulation.ResultTable.number;
import static io.rhizome.node.cli.local.simulation.ResultTable.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what cuts, loss and overload do, and that the CSV files say so. */
@Tag("slow")
class OutageResultsTest {
  private static final String TRIANGLE =
      """
      duration: 40s
      graph: {links: [{between: [a, b], bandwidth: 1Mbit}, {between: [a, c]}, {between: [c, b]}]}
      models: [{name: m, request: 1MB, holders: b}]
      workload: {trace: two.csv, deadline: 60s}
      """;

  @TempDir Path directory;

  private void run(String yaml, String... options) throws IOException {
    Files.writeString(directory.resolve("two.csv"), "time_s,site\n0,a\n1,a\n");
    Path file =
        Files.writeString(directory.resolve("test.yaml"), "kind: mesh\nwarmUp: 20s\n" + yaml);
    SimOutput output =
        SimOutput.of(
            Stream.concat(Stream.of(file.toString(), "--csv=" + directory), Stream.of(options))
                .toArray(String[]::new));
    assertThat(output.status()).as(output.err()).isZero();
  }

  private List<Map<String, String>> table(String name) throws IOException {
    return ResultTable.read(directory.resolve(name + ".csv"));
  }

  private double requestBytes(String from, String to) throws IOException {
    return table("links").stream()
        .filter(row -> text(row, "from").equals(from) && text(row, "to").equals(to))
        .mapToDouble(row -> number(row, "request_bytes"))
        .sum();
  }

  @Test
  void aCutLosesThePacketThatCrossesAndTheOneThatWaits() throws IOException {
    run(TRIANGLE + "timeline: [{at: 3s, cut: [a, b]}]", "--next-hop=shortest_path");

    assertThat(requestBytes("a", "b")).isBetween(360_000.0, 375_000.0);
    assertThat(table("requests"))
        .extracting("end", "path", "links", "drop")
        .containsOnly(tuple("expired", "a", "0", "cut"));
    assertThat(table("drops"))
        .extracting("time_ms", "site", "to", "reason", "request")
        .contains(tuple("3000", "a", "b", "cut", "0"), tuple("3000", "a", "b", "cut", "1"));
    assertThat(table("queues"))
        .extracting("time_ms", "queue", "site", "to")
        .contains(tuple("2000", "link", "a", "b"));
  }

  @Test
  void theNodesOwnPathsTakeADetourOverTheSameLinks() throws IOException {
    run(TRIANGLE + "timeline: [{at: 3s, cut: [a, b]}]");

    assertThat(requestBytes("a", "b")).isBetween(360_000.0, 375_000.0);
    assertThat(table("requests"))
        .extracting("end", "path", "links", "answer_path", "relays")
        .containsOnly(tuple("answered", "a>c>b", "2", "b>c>a", "c"));
  }

  @Test
  void aConnectionSendsTheRestAfterAShortCut() throws IOException {
    run(
        """
        sites: [{name: a, bandwidth: 8Mbit}, b]
        models: [{name: m, request: 1MB, holders: b}]
        workload: {trace: two.csv}
        timeline: [{at: 500ms, cut: [a, b], lasts: 50ms}]
        """);

    assertThat(requestBytes("a", "b")).isBetween(2 * 1_055_000.0, 2 * 1_056_000.0);
    assertThat(table("requests")).extracting("end").containsOnly("answered");
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "shortest_path"})
  void aNodeThatCrashesSendsNoBacklog(String router) throws IOException {
    run(TRIANGLE + "timeline: [{at: 3s, crash: a}]", "--next-hop=" + router);

    assertThat(requestBytes("a", "b")).isBetween(360_000.0, 376_000.0);
    assertThat(table("requests")).extracting("end", "drop").containsOnly(tuple("broken", "crash"));
  }

  @Test
  void withoutRetransmissionALossOfAFifthFailsRequestsInBothDirections() throws IOException {
    run(
        """
        duration: 1m
        retransmit: false
        graph: {links: [{between: [a, b], loss: 20%}]}
        sites: [a, {name: b, users: 0}]
        models: [{name: m, holders: b}]
        workload: {rate: 20, deadline: 500ms, warmUp: 0s}
        policy: |
          {kind: Route, name: once, spec: {models: m, repeatable: false, retries: {attempts: 0}}}
        """,
        "--next-hop=q_routing");

    List<Map<String, String>> requests = table("requests");
    List<Map<String, String>> failed =
        requests.stream().filter(row -> !text(row, "end").equals("answered")).toList();
    assertThat((double) failed.size() / requests.size()).isBetween(0.32, 0.40);
    assertThat(failed)
        .extracting("path", "answer_path", "drop")
        .contains(tuple("a", "", "loss"), tuple("a>b", "b", "loss"));
  }

  @Test
  void queuesOfNodesAreSampledAndPlotsTakeLabels() throws IOException {
    run(
        """
        duration: 10s
        sites: [a]
        tiers: {edge: {workers: 1, admission: false}}
        models: [{name: m, service: 3s, constant: true}]
        workload: {trace: two.csv}
        """,
        "--router=prequal:probes=2",
        "--label=prequal:probes=2=Ours <new>",
        "--label=p99_ms=Tail");

    assertThat(table("queues"))
        .extracting("time_ms", "queue", "node", "length")
        .containsExactly(tuple("2000", "node", "a-1", "1"), tuple("3000", "node", "a-1", "1"));
    assertThat(table("drops")).isEmpty();
    assertThat(directory.resolve("course_queued.svg")).content().contains(">Ours &lt;new&gt;<");
    assertThat(directory.resolve("p99_ms.svg")).content().contains(">Tail<");
  }
}
