// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static io.rhizome.node.cli.local.simulation.ResultTable.number;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.mesh.RequestResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the results account for messages that are lost or late. */
class DropResultsTest {
  private static final String DIAMOND =
      """
      duration: 2s
      graph: {links: [{between: [a, b]}, {between: [b, d]}, {between: [a, c]}, {between: [c, d]}]}
      models: [{name: m, holders: d}]
      workload: {trace: trace.csv, deadline: 1s}
      """;

  @TempDir Path directory;

  /** Returns the standard error of a run whose trace has one request, from site a at time 0. */
  private String run(String yaml) throws IOException {
    Files.writeString(directory.resolve("trace.csv"), "time_s,site\n0,a\n");
    Path file = Files.writeString(directory.resolve("test.yaml"), "kind: mesh\n" + yaml);
    SimOutput output = SimOutput.of(file.toString(), "--seeds=1", "--csv=" + directory);
    assertThat(output.status()).as(output.err()).isZero();
    return output.err();
  }

  private List<Map<String, String>> table(String name) throws IOException {
    return ResultTable.read(directory.resolve(name + ".csv"));
  }

  @Test
  void warnsIfNodesHaveNotFoundTheirPathsAfterTheWarmUp() throws IOException {
    assertThat(run(DIAMOND + "warmUp: 3s")).contains("lengthen warmUp");
    assertThat(table("drops"))
        .extracting("site", "to", "reason")
        .containsOnly(tuple("a", "d", "no_link"));
  }

  @Test
  void warnsIfNodesHaveNotMetAfterTheWarmUp() throws IOException {
    assertThat(run(DIAMOND + "warmUp: 0s")).contains("lengthen warmUp");
    assertThat(table("requests")).extracting("end").containsOnly("unavailable");
  }

  @Test
  void doesNotBlameTheWarmUpForAFault() throws IOException {
    assertThat(run(DIAMOND + "warmUp: 3s\ntimeline: [{at: 0s, cut: [a, b]}]"))
        .doesNotContain("lengthen warmUp");
    assertThat(table("requests")).extracting("drop").containsOnly("no_link");
  }

  @Test
  void bytesThatCrossAfterTheDeadlineAreLate() throws IOException {
    var _ =
        run(
            """
            duration: 20s
            graph: {links: [{between: [a, b], bandwidth: 1Mbit}]}
            models: [{name: m, request: 200KB, holders: b}]
            workload: {trace: trace.csv, deadline: 1s}
            """);

    Map<String, String> request = table("requests").get(0);
    assertThat(request)
        .containsEntry("end", "expired")
        .containsEntry("path", "a")
        .containsEntry("bytes", "0");
    assertThat(number(request, "late_bytes")).isGreaterThan(200_000);
  }

  @Test
  void countsTheLossesThatAreSentAgain() throws IOException {
    var _ =
        run(
            """
            duration: 100s
            graph: {links: [{between: [a, b], loss: 5%}]}
            sites: [a, {name: b, users: 0}]
            models: [{name: m, request: 100B, answer: 100B, holders: b}]
            workload: {rate: 10, warmUp: 0s}
            """);

    // Each direction loses a twentieth of about 1,000 messages.
    assertThat(table("links"))
        .hasSize(2)
        .allSatisfy(link -> assertThat(number(link, "losses")).isBetween(30.0, 85.0));
  }

  @Test
  void recordsACrashWhileALostMessageWaitsForItsNextTry() throws IOException {
    var _ =
        run(
            """
            duration: 2s
            sites: [a, b]
            models: [{name: m, holders: b}]
            workload: {trace: trace.csv}
            timeline: [{at: 0s, loss: {sites: b, share: 99.9%}}, {at: 100ms, crash: a}]
            """);

    assertThat(table("drops"))
        .extracting("site", "to", "reason", "request")
        .contains(tuple("a", "b", "crash", "0"));
  }

  @Test
  void theManualListsEachEndAndEachReason() throws IOException {
    String page = Files.readString(Path.of("../../docs/reference/simulator.md"));

    assertThat(
            Stream.<Enum<?>>concat(
                Stream.of(RequestResult.Ending.values()), Stream.of(DropReason.values())))
        .allSatisfy(
            value -> assertThat(page).contains("`" + value.name().toLowerCase(Locale.ROOT) + "`"));
  }
}
