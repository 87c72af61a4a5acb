// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.text.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigReportTest {
  private final Map<String, String> environment = new TreeMap<>();
  @TempDir Path dir;
  private Path file;

  @BeforeEach
  void name() {
    file = dir.resolve("rhizome.yaml");
  }

  @Test
  void namesTheEnvironmentVariableAsTheSourceOfAValue() throws Exception {
    environment.put("RHIZOME_MESH_PORT", "7720");
    environment.put("RHIZOME_LABELS_GPU", "a100");

    ConfigReport report = read("mesh: {port: 7710}\n");

    assertThat(report.values())
        .contains(
            new ConfigReport.Value("mesh.port", "7720", "environment", "RHIZOME_MESH_PORT"),
            new ConfigReport.Value("labels.gpu", "a100", "environment", "RHIZOME_LABELS_GPU"));
  }

  @Test
  void showsNoPasswordOfAnEngine() throws Exception {
    environment.put("RHIZOME_ENGINES", "http://crew:hunter@app_ollama_1:11434");
    ConfigReport report = read("");

    assertThat(report.config().engines()).hasSize(1);
    assertThat(report.values().toString())
        .contains("http://***@app_ollama_1:11434")
        .doesNotContain("hunter");
    for (String password :
        List.of(
            "hunter,hunter", "hunter hunter", "hunter/hunter", "hunter%" + "hunter".repeat(20))) {
      environment.put("RHIZOME_ENGINES", "http://crew:" + password + "@ollama");
      assertThat(read("").problems()).isNotEmpty().asString().doesNotContain("hunter");
    }
  }

  @Test
  void pathsAreShownAsTheyResolve() throws Exception {
    assertThat(read("data: ../store\n").values())
        .contains(
            new ConfigReport.Value(
                "data", dir.resolveSibling("store").toString(), "file", file + ":1"));
  }

  @Test
  void rejectsAConfigurationWithAllOfItsProblemsListed() throws Exception {
    ConfigReport report = read("api: {port: x}\nexecutor: {queue: 0}\nsedes: []\n");

    assertThat(report.problems()).hasSize(3);
    assertThatThrownBy(report::config)
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(":1: 'api.port'", ":2: 'executor.queue'", ":3: unknown key");
  }

  @Test
  void rejectsARequestLimitThatIsTooLargeForTheHeap() throws Exception {
    String large = "request: {maxBytes: 64MiB}\n";
    assertThat(read(large).problems())
        .singleElement()
        .asString()
        .contains(":1: 'request.maxBytes' must be at most 44MiB", "RHIZOME_HEAP=352m");

    environment.put("RHIZOME_HEAP", "352m");
    assertThat(read(large).problems()).isEmpty();
    environment.put("RHIZOME_JAVA_OPTS", "-verbose -Xmx128M");
    assertThat(read(large).problems()).hasSize(1);
  }

  @Test
  void aSmallHeapLowersTheDefaultRequestLimit() throws Exception {
    environment.put("RHIZOME_HEAP", "128m");
    assertThat(read("").read().request().maxBytes()).isEqualTo(16 << 20);
    environment.put("RHIZOME_HEAP", "64m");
    assertThat(read("").read().request().maxBytes()).isEqualTo(6 << 20);
  }

  @Test
  void ignoresARetiredSetting() throws Exception {
    ConfigReport report = read("mesh: {cell: hall-1}\n");

    assertThat(report.read()).isEqualTo(read("").read());
    assertThat(report.warnings()).isEmpty();
  }

  @Test
  void warnsOfAMisspeltEnvironmentVariable() throws Exception {
    environment.put("RHIZOME_MESH_PROT", "1");
    environment.put("RHIZOME_HEAP", "1g");
    environment.put("RHIZOME_COMPLETELY_ELSE", "x");

    ConfigReport report = read("");

    assertThat(report.problems()).isEmpty();
    assertThat(report.warnings())
        .containsExactly("RHIZOME_MESH_PROT: unknown setting; did you mean 'RHIZOME_MESH_PORT'?");
  }

  @Test
  void plaintextOffLoopbackIsOptInAndCausesAWarning() throws Exception {
    ConfigReport quiet = read("api: {bind: 0.0.0.0, advertise: a}\nhttp: {bind: \"::\"}\n");
    assertThat(quiet.config().apiPlaintext()).isFalse();
    assertThat(quiet.config().http().plaintext()).isFalse();
    assertThat(quiet.config().api().onLoopback()).isFalse();
    assertThat(quiet.warnings()).isEmpty();
    assertThat(read("api: {bind: localhost}\n").config().apiPlaintext()).isTrue();

    assertThat(read("http: {bind: 0.0.0.0, plaintext: true}\n").warnings())
        .singleElement()
        .asString()
        .startsWith(file + ":1: clients' keys and data cross the network at 0.0.0.0 in the clear");
  }

  @Test
  void rejectsATlsPortIfTheMainPortAlreadyUsesTls() throws Exception {
    assertThat(read("api: {plaintext: false, tlsPort: 8002}\n").problems())
        .singleElement()
        .asString()
        .contains("'api.tlsPort' is for TLS beside plain text");
  }

  private ConfigReport read(String yaml) throws Exception {
    return ConfigReport.read(Files.writeString(file, yaml), environment, new TreeMap<>());
  }

  @Test
  void aFileWithTheDefaultRequestSizeWorksWithASmallHeap() throws Exception {
    environment.put("RHIZOME_HEAP", "96m");

    ConfigReport report = read("request: {maxBytes: 16MiB}\n");

    assertThat(report.problems()).isEmpty();
    assertThat(report.read().request().maxBytes()).isEqualTo(12 << 20);
    assertThat(report.warnings()).singleElement().asString().contains("12MiB", "RHIZOME_HEAP=112m");
  }
}
