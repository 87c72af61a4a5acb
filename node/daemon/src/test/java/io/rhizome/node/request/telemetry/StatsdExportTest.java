// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.Patience;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(Patience.LIMIT_SECONDS)
class StatsdExportTest {
  private static String scrape(int requests) {
    return """
        # TYPE rhizome_requests_total counter
        rhizome_requests_total{outcome="served"} %d.0
        # TYPE rhizome_problem gauge
        rhizome_problem{site="",subject="m:2|x"} 1.0
        rhizome_policy_age_seconds +Inf
        # TYPE rhizome_run_seconds histogram
        rhizome_run_seconds_sum %s
        """
        .formatted(requests, requests / 8.0);
  }

  /** Returns the next line that starts with {@code start} and is no increment of zero. */
  private static String next(DatagramSocket server, String start) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[2048], 2048);
    while (true) {
      server.receive(packet);
      String text = new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8);
      var found =
          text.lines().filter(line -> line.startsWith(start) && !line.contains(":0|c")).findFirst();
      if (found.isPresent()) {
        return found.get();
      }
    }
  }

  @Test
  void sendsGaugesAsTheyAreAndCountersAsIncrements() throws IOException {
    try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        StatsdExport export =
            new StatsdExport(
                new Endpoint("127.0.0.1", server.getLocalPort()),
                "datadog",
                "n1",
                Duration.ofMillis(100))) {
      server.setSoTimeout((int) Patience.LIMIT.toMillis());
      export.mirror(scrape(0));
      assertThat(next(server, "rhizome_problem"))
          .isEqualTo("rhizome_problem:1|g|#statistic:value,instance:n1,subject:m_2_x");
      export.mirror(scrape(5));
      assertThat(next(server, "rhizome_requests"))
          .isEqualTo("rhizome_requests_total:5|c|#statistic:count,instance:n1,outcome:served");
      export.mirror(scrape(7));
      assertThat(next(server, "rhizome_requests")).startsWith("rhizome_requests_total:2|c");
    }
  }

  @Test
  void sendsSumsOfLessThanASecond() throws IOException {
    try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        StatsdExport export =
            new StatsdExport(
                new Endpoint("127.0.0.1", server.getLocalPort()),
                "datadog",
                "n1",
                Duration.ofMillis(100))) {
      server.setSoTimeout((int) Patience.LIMIT.toMillis());
      export.mirror(scrape(0));
      assertThat(next(server, "rhizome_problem")).isNotEmpty();
      export.mirror(scrape(1));
      assertThat(next(server, "rhizome_run_micro"))
          .startsWith("rhizome_run_microseconds_sum:125000|c");
    }
  }
}
