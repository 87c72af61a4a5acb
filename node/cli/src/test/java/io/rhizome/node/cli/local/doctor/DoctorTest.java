// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.CliRun;
import io.rhizome.node.keys.Identity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoctorTest {
  private static final String ANY_PORTS = "api: {port: 0}\nmesh: {port: 0}\n";
  @TempDir Path dir;

  @Test
  void findsATakenPortAndWritesAReportWithoutSecrets() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      Files.writeString(
          dir.resolve(NodeConfig.FILE),
          ANY_PORTS
              + """
              http: {port: %d}
              seeds: ["127.0.0.1:%<d"]
              labels: {note: hunter2}
              telemetry: {otlp: "https://collector.example?token=a@hunter2"}
              """
                  .formatted(taken.getLocalPort()));

      CliRun run =
          CliRun.of("doctor", dir.toString(), "--report", dir.resolve("report").toString());

      assertThat(run.status()).isEqualTo(1);
      assertThat(run.out()).contains("cannot be opened", "change 'http.port'", "accepts TCP");
      assertThat(Files.readString(dir.resolve("report")))
          .contains("https://collector.example", "glibc", "\"rhizome 0.")
          .doesNotContain("hunter2");
    }
  }

  @Test
  void checksTheSettingsOfTheLastStartIfTheFileIsEmpty() throws IOException {
    Files.createFile(dir.resolve(NodeConfig.FILE));
    Files.writeString(
        Files.createDirectory(dir.resolve("last-start")).resolve(NodeConfig.FILE),
        ANY_PORTS + "http: {port: 0}\n");

    assertThat(CliRun.of("doctor", dir.toString()).out()).contains("is damaged", "http.port 0 ");
    assertThat(dir.resolve(NodeConfig.FILE)).isEmptyFile();
  }

  @Test
  void failsIfAMemberHasLostItsKey() throws IOException {
    Files.writeString(dir.resolve(NodeConfig.FILE), ANY_PORTS + "http: {port: 0}\n");
    Files.createFile(Files.createDirectory(dir.resolve("policy")).resolve("admissions"));
    CliRun missing = CliRun.of("doctor", dir.toString());
    Files.write(Files.createDirectory(dir.resolve("identity")).resolve("node.key"), new byte[500]);
    CliRun zeroed = CliRun.of("doctor", dir.toString());

    assertThat(List.of(missing, zeroed))
        .allSatisfy(run -> {
          assertThat(run.status()).isEqualTo(1);
          assertThat(run.out()).contains("has lost its key", "restore it from a backup");
        });
  }

  @Test
  void failsBehindACaptivePortal() throws IOException {
    var _ =
        Identity.loadOrCreate(Files.createDirectory(dir.resolve("identity")).resolve("node.key"));
    try (ServerSocket portal = new ServerSocket(0, 9, InetAddress.getLoopbackAddress())) {
      new Thread(() -> redirectAll(portal)).start();
      Files.writeString(
          dir.resolve(NodeConfig.FILE),
          ANY_PORTS
              + "http: {port: 0}\nseeds: [\"127.0.0.1:%d\"]\n".formatted(portal.getLocalPort()));

      CliRun run = CliRun.of("doctor", dir.toString());

      assertThat(run.out())
          .contains("captive portal", "no seed answers")
          .doesNotContain("Pipeline")
          .doesNotContainPattern("ok +reachability");
      assertThat(run.status()).isEqualTo(1);
    }
  }

  private static void redirectAll(ServerSocket portal) {
    while (!portal.isClosed()) {
      try (Socket client = portal.accept()) {
        client
            .getOutputStream()
            .write("HTTP/1.1 302 Found\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      } catch (IOException e) {
        // The client or the test has ended.
      }
    }
  }
}
