// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineChecksTest {
  @TempDir Path dir;

  private static MachineChecks answering(boolean succeeded, String output) {
    return new MachineChecks(command -> Optional.of(new ProgramAnswer(succeeded, output)));
  }

  @Test
  void warnsOfAnOldVisualCppLibraryInTheJdk() throws IOException {
    assertThat(MachineChecks.visualCpp(dir)).isEmpty();
    Path library = Files.createDirectory(dir.resolve("bin")).resolve("msvcp140.dll");

    Files.write(library, HexFormat.of().parseHex("4d5abd04effe000001001d000e00"));
    assertThat(MachineChecks.visualCpp(dir).orElseThrow().summary()).contains("version 14.29");

    Files.write(library, HexFormat.of().parseHex("4d5abd04effe0000010028000e00"));
    assertThat(MachineChecks.visualCpp(dir)).isEmpty();
  }

  @Test
  void judgesTheMachineByWhatItsProgramsAnswer() {
    MachineChecks bare = new MachineChecks(command -> Optional.empty());

    assertThat(answering(true, "glibc 2.31").glibc("Linux").level()).hasToString("failed");
    assertThat(answering(true, "glibc 2.34").glibc("Linux").level()).hasToString("ok");
    assertThat(bare.glibc("Linux").summary()).contains("musl");
    assertThat(bare.clock(Instant.EPOCH).level()).hasToString("failed");
    assertThat(answering(true, "no").clock(Instant.parse("2027-01-01T00:00:00Z")).remedy())
        .contains("NTP");
    assertThat(bare.gpu(false).level()).hasToString("ok");
    assertThat(bare.gpu(true).remedy()).contains("driver");
    assertThat(answering(false, "version mismatch").gpu(true).summary())
        .contains("version mismatch");
    assertThat(bare.llamaServer(null).remedy()).contains("executor.llamaServer");
    assertThat(MachineChecks.asOptional(bare.llamaServer(null)).level()).hasToString("ok");
    assertThat(MachineChecks.asOptional(answering(false, "broken").ffmpeg()).level())
        .hasToString("warning");
    assertThat(answering(false, "libavcodec.so is missing").ffmpeg().summary())
        .contains("libavcodec");
    assertThat(MachineChecks.memory(256 << 20).level()).hasToString("warning");
  }

  @Test
  void explainsTheFirewallsOfWindowsAndMacOs() {
    NodeConfig config = ConfigReport.withoutFile(dir, Map.of("RHIZOME_MESH_PORT", "7711")).config();
    FirewallAdvice windows = new FirewallAdvice("Windows 11", config);
    FirewallAdvice mac = new FirewallAdvice("Mac OS X", config);
    FirewallAdvice linux = new FirewallAdvice("Linux", config);

    assertThat(windows.check(answering(true, "Public").programs()).orElseThrow().remedy())
        .contains(
            "make it private", "TCP localport=\"7711,8000,8001", "UDP localport=\"7711,5353\"");
    CheckResult atHome =
        windows.check(answering(true, "Private\r\nPublic").programs()).orElseThrow();
    assertThat(atHome.level()).hasToString("ok");
    assertThat(atHome.summary()).contains("netsh");
    assertThat(windows.check(command -> Optional.empty())).contains(atHome);
    assertThat(mac.check(command -> Optional.empty()).orElseThrow().summary())
        .contains("Local Network");
    assertThat(mac.forOutgoing("No route to host: /192.168.1.9:7700")).contains("Local Network");
    assertThat(mac.forOutgoing("Connection refused"))
        .isEqualTo(linux.forOutgoing("No route to host"));
    assertThat(linux.check(command -> Optional.empty())).isEmpty();
  }

  @Test
  void namesAnFfmpegThatIsTooOld() {
    Map.of(
            "4.4.2-0ubuntu0.22.04.1",
            "warning",
            "n5.0.1",
            "warning",
            "5.1.6-0+deb12u1",
            "ok",
            "10.0",
            "ok",
            "N-113000-gabc",
            "ok")
        .forEach((version, level) ->
            assertThat(answering(true, "ffmpeg version " + version + " Copyright").ffmpeg().level())
                .as(version)
                .hasToString(level));
  }

  @Test
  void testsAWriteAndLeavesNoFile() throws IOException {
    assertThat(StorageCheck.write(dir.resolve("not/yet")).level()).hasToString("ok");
    assertThat(dir).isEmptyDirectory();
    assertThat(StorageCheck.write(Files.createFile(dir.resolve("file"))).level())
        .hasToString("failed");
  }

  @Test
  void checksTheEnginesThatTheSearchWouldFind() throws IOException {
    HttpServer ollama =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    ollama.createContext(
        "/v1/models",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange
              .getResponseBody()
              .write("{\"object\":\"list\",\"data\":null}".getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    ollama.start();
    String port = String.valueOf(ollama.getAddress().getPort());
    NodeConfig config =
        ConfigReport.withoutFile(dir, Map.of("RHIZOME_ENGINE_SEARCH_PORTS", port)).config();
    try {
      assertThat(EngineChecks.run(config, Map.of()))
          .map(CheckResult::summary)
          .containsExactly("http://127.0.0.1:" + port + " answers");
    } finally {
      ollama.stop(0);
    }

    assertThat(EngineChecks.run(config, Map.of()).get(0).remedy()).contains("Ollama");
  }

  @Test
  void namesAnEngineThatDoesNotAnswer() throws IOException {
    int port;
    try (ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = closed.getLocalPort();
    }
    NodeConfig config =
        ConfigReport.withoutFile(dir, Map.of("RHIZOME_ENGINES", "http://127.0.0.1:" + port))
            .config();

    assertThat(EngineChecks.run(config, Map.of()))
        .singleElement()
        .extracting(CheckResult::summary)
        .asString()
        .contains(port + " does not answer");
  }
}
