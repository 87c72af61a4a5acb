// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rhizome.store.Digest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Installs small releases from a local server, by the line of the installation guide. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
class InstallScriptTest {
  private static final String LINE = "curl -fsSL $RELEASE/install.sh | sh -s $RELEASE";

  private final Map<String, byte[]> published = new ConcurrentHashMap<>();
  private final HttpServer server;
  @TempDir Path dir;

  InstallScriptTest() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  }

  @BeforeEach
  void serveTheFirstRelease() throws Exception {
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            byte[] file = published.getOrDefault(exchange.getRequestURI().getPath(), new byte[0]);
            exchange.sendResponseHeaders(file.length == 0 ? 404 : 200, file.length);
            exchange.getResponseBody().write(file);
          }
        });
    server.start();
    published.put("/install.sh", Files.readAllBytes(Path.of("../../deploy/installers/install.sh")));
    pretendMachine("Linux", "x86_64");
    publish("1.0", "echo");
  }

  @AfterEach
  void stopServer() {
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "Linux,x86_64,linux-x86_64",
    "Linux,aarch64,linux-aarch64",
    "Darwin,arm64,macos-aarch64"
  })
  void installsTheArchiveOfTheMachine(String system, String processor, String platform)
      throws Exception {
    pretendMachine(system, processor);

    assertThat(run(LINE, 0)).contains("installed ", "export PATH=").doesNotContain("pytorch");
    assertThat(run("~/.local/bin/rhizome", 0)).isEqualTo("1.0 " + platform);
  }

  @Test
  void aLaterReleaseKeepsPyTorch() throws Exception {
    run(LINE + " --pytorch", 0);
    publish("2.0", "echo");

    assertThat(run(LINE, 0)).contains("2.0 linux-x86_64", "restart it");
    assertThat(run("cat ~/.local/lib/rhizome/COMPONENTS-pytorch.tsv", 0)).contains("2.0");
  }

  @Test
  void everyFailureKeepsTheEarlierInstallation() throws Exception {
    run(LINE, 0);
    // This is the state after a kill between the two renames.
    run("mv ~/.local/lib/rhizome ~/.local/lib/rhizome.replaced", 0);
    String archive = "/rhizome-2.0-linux-x86_64.tar.gz";

    publish("2.0", "false");
    assertThat(run(LINE, 1)).contains("does not start");
    published.put(archive, pack("2.0", "echo", "bin/rhizome"));
    assertThat(run(LINE, 1)).contains("has the digest");
    published.remove(archive);
    assertThat(run(LINE, 1)).contains("could not get", archive);
    published.put("/SHA256SUMS", "<html>".getBytes(StandardCharsets.UTF_8));
    assertThat(run(LINE, 1)).contains("lists 0 archives of rhizome for linux-x86_64");
    assertThat(run("curl -fsSL $RELEASE/install.sh | sh -s ${RELEASE#http://}", 1))
        .contains("put https:// before it");
    pretendMachine("Darwin", "arm64");
    assertThat(run(LINE + " --pytorch", 1)).contains("leave out --pytorch");
    pretendMachine("Darwin", "x86_64");
    assertThat(run(LINE, 1)).contains("no archive fits Darwin x86_64");

    assertThat(run("~/.local/bin/rhizome", 0)).isEqualTo("1.0 linux-x86_64");
    assertThat(run("ls ~/.local/lib", 0)).doesNotContain("unpacking", "replaced");
  }

  @ParameterizedTest
  @CsvSource({
    "x86_64,Eclipse Adoptium,is for Intel Macs",
    "aarch64,Homebrew,which another Mac may lack"
  })
  void namesAJdkThatDoesNotFitTheArchiveOfAMac(String processor, String vendor, String message)
      throws Exception {
    pretendMachine("Darwin", "arm64");
    writeScript("jdk/bin/javac", "true");
    writeScript(
        "jdk/bin/java",
        "printf '%%s = %%s\\n' java.home '%s' java.specification.version 25 os.arch %s java.vendor '%s'"
            .formatted(dir.resolve("jdk"), processor, vendor));

    assertThat(run("JAVA_HOME='%s/jdk' ../../deploy/package --local --from none".formatted(dir), 1))
        .contains(message);
  }

  private void pretendMachine(String system, String processor) throws IOException {
    writeScript("uname", "[ $1 = -s ] && echo %s || echo %s".formatted(system, processor));
  }

  private void writeScript(String name, String line) throws IOException {
    Path file = dir.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + line + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  /** Publishes a release whose program passes its version and platform to a command. */
  private void publish(String version, String command) throws IOException {
    StringBuilder sums = new StringBuilder();
    for (String platform : List.of("linux-aarch64", "linux-x86_64", "macos-aarch64")) {
      String line = String.join(" ", command, version, platform);
      Map.of(
              "rhizome",
              pack(version, line, "bin/rhizome", "COMPONENTS.tsv"),
              "rhizome-pytorch",
              pack(version, line, "COMPONENTS-pytorch.tsv"))
          .forEach((part, archive) -> {
            String name = "%s-%s-%s.tar.gz".formatted(part, version, platform);
            published.put("/" + name, archive);
            sums.append(
                HexFormat.of().formatHex(Digest.newSha256().digest(archive)) + "  " + name + "\n");
          });
    }
    published.put("/SHA256SUMS", sums.toString().getBytes(StandardCharsets.UTF_8));
  }

  private static byte[] pack(String version, String line, String... files) throws IOException {
    byte[] script = ("#!/bin/sh\n" + line + "\n").getBytes(StandardCharsets.UTF_8);
    ByteArrayOutputStream archive = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(new GZIPOutputStream(archive))) {
      for (String file : files) {
        TarArchiveEntry entry = new TarArchiveEntry("rhizome-" + version + "/" + file);
        entry.setMode(0755);
        entry.setSize(script.length);
        tar.putArchiveEntry(entry);
        tar.write(script);
        tar.closeArchiveEntry();
      }
    }
    return archive.toByteArray();
  }

  private String run(String line, int expectedStatus) throws IOException, InterruptedException {
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", line).redirectErrorStream(true);
    shell.environment().clear();
    shell.environment().put("HOME", dir.resolve("a home").toString());
    shell.environment().put("PATH", dir + ":" + System.getenv("PATH"));
    shell.environment().put("RELEASE", "http://127.0.0.1:" + server.getAddress().getPort());
    Process process = shell.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = process.waitFor();
    Assumptions.assumeFalse(
        output.matches("(?s).*curl: (command )?not found.*"), "curl is not installed");
    assertThat(status).as(output).isEqualTo(expectedStatus);
    return output.strip();
  }
}
