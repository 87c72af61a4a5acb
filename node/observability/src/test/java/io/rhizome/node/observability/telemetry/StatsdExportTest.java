// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.Patience;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(Patience.LIMIT_SECONDS)
class StatsdExportTest {
  /** The second report that shows a scrape has all its values, and ends before the third. */
  private static final int REPORTS_FOR_A_SCRAPE = 3;

  private final DatagramSocket server;
  private final StatsdExport export;
  private int requests;

  StatsdExportTest() throws IOException {
    server = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    server.setSoTimeout((int) Patience.LIMIT.toMillis());
    export =
        new StatsdExport(
            new Endpoint("127.0.0.1", server.getLocalPort()),
            "datadog",
            "n1",
            Duration.ofMillis(100));
  }

  @AfterEach
  void close() {
    export.close();
    server.close();
  }

  /** The last gauge tells which scrape a report shows. */
  private String scrape() {
    return """
    # TYPE rhizome_requests_total counter
    rhizome_requests_total{outcome="served"} %d.0
    # TYPE rhizome_problem gauge
    rhizome_problem{site="",subject="m:2|x"} 1.0
    rhizome_policy_age_seconds +Inf
    # TYPE rhizome_run_seconds histogram
    rhizome_run_seconds_sum %s
    # TYPE mark gauge
    mark %d.0
    """
        .formatted(requests, requests / 8.0, requests);
  }

  /**
   * Adds requests, and returns the next line that starts with {@code start} and is no increment of
   * zero. If the report is lost, as on a busy machine, it adds them again.
   */
  private String lineAfter(int moreRequests, String start) throws IOException {
    // A socket ignores the interrupt of the time-out.
    while (!Thread.currentThread().isInterrupted()) {
      requests += moreRequests;
      export.mirror(scrape());
      long reports = 0;
      while (reports < REPORTS_FOR_A_SCRAPE && !Thread.currentThread().isInterrupted()) {
        List<String> lines = receive();
        Optional<String> found =
            lines.stream()
                .filter(line -> line.startsWith(start) && !line.contains(":0|c"))
                .findFirst();
        if (found.isPresent()) {
          return found.get();
        }
        reports += lines.stream().filter(line -> line.startsWith("mark:" + requests + "|")).count();
      }
    }
    throw new AssertionError("no line starts with " + start);
  }

  private List<String> receive() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[2048], 2048);
    server.receive(packet);
    return new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8)
        .lines()
        .toList();
  }

  @Test
  void sendsGaugesAsTheyAreAndCountersAsIncrements() throws IOException {
    assertThat(lineAfter(0, "rhizome_problem"))
        .isEqualTo("rhizome_problem:1|g|#statistic:value,instance:n1,subject:m_2_x");
    assertThat(lineAfter(5, "rhizome_requests"))
        .isEqualTo("rhizome_requests_total:5|c|#statistic:count,instance:n1,outcome:served");
    assertThat(lineAfter(2, "rhizome_requests")).startsWith("rhizome_requests_total:2|c");
  }

  @Test
  void sendsSumsOfLessThanASecond() throws IOException {
    assertThat(lineAfter(0, "rhizome_problem")).isNotEmpty();
    assertThat(lineAfter(1, "rhizome_run_micro"))
        .startsWith("rhizome_run_microseconds_sum:125000|c");
  }
}
