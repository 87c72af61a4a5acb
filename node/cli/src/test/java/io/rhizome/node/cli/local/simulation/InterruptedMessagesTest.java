// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Changes a link or crashes a node while one message of 1 MB crosses. At 1 Mbit, it needs 8.4 s.
 */
class InterruptedMessagesTest {
  @TempDir Path directory;

  /** Returns the row of the only request, which site a sends at time 0. */
  private Map<String, String> run(String router, String yaml) throws IOException {
    Files.writeString(directory.resolve("trace.csv"), "time_s,site\n0,a\n");
    Path file =
        Files.writeString(
            directory.resolve("test.yaml"),
            "kind: mesh\nduration: 40s\nworkload: {trace: trace.csv, deadline: 2m}\n" + yaml);
    Path out = directory.resolve("out");
    SimOutput output =
        SimOutput.of(file.toString(), "--next-hop=" + router, "--seeds=1", "--csv=" + out);
    assertThat(output.status()).as(output.err()).isZero();
    return ResultTable.read(out.resolve("requests.csv")).get(0);
  }

  private static double number(Map<String, String> row, String column) {
    return Double.parseDouble(row.getOrDefault(column, ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "shortest_path"})
  void theRestOfAMessageCrossesAtTheRateOfTheNextContact(String router) throws IOException {
    Files.writeString(
        directory.resolve("contacts.csv"),
        "source,target,start_s,end_s,mbit\na,b,0,2,1\na,b,2,,0.5\n");

    Map<String, String> request =
        run(
            router,
            "graph: {contacts: contacts.csv}\nmodels: [{name: m, request: 1MB, holders: b}]");

    // 2 s at the full rate, and the other 6.4 s at half of it.
    assertThat(request).containsEntry("end", "answered").containsEntry("drop", "");
    assertThat(number(request, "latency_ms")).isBetween(14_800.0, 15_500.0);
    assertThat(number(request, "bytes")).isBetween(1.05e6, 1.07e6);
  }

  @Test
  void aMessageSpeedsUpWhenALossEnds() throws IOException {
    Map<String, String> request =
        run(
            "shortest_path",
            """
            sites: [a, b]
            latencies: {rtt: 400ms}
            models: [{name: m, answer: 1MB, holders: b}]
            timeline: [{at: 0s, lasts: 3s, loss: {sites: b, share: 1%}}]
            """);

    // The loss allows 44 kB/s, at which the answer would need 24 s.
    assertThat(number(request, "latency_ms")).isBetween(3_000.0, 3_500.0);
  }

  @Test
  void aCrashedNodeStopsSendingToAThinDownlink() throws IOException {
    Map<String, String> request =
        run(
            "default",
            """
            sites: [{name: a, bandwidth: 1Mbit}, b]
            models: [{name: m, answer: 1MB, holders: b}]
            timeline: [{at: 2s, crash: b}]
            """);

    assertThat(request).containsEntry("drop", "crash").doesNotContainEntry("end", "answered");
    assertThat(number(request, "bytes")).isLessThan(260_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "shortest_path"})
  void aRestartLosesTheMessageThatTheNodeWasReceiving(String router) throws IOException {
    Map<String, String> request =
        run(
            router,
            """
            graph: {links: [{between: [a, b], bandwidth: 1Mbit}]}
            models: [{name: m, request: 1MB, holders: b}]
            timeline: [{at: 1s, lasts: 1s, crash: b}]
            """);

    assertThat(request).containsEntry("drop", "crash");
  }
}
