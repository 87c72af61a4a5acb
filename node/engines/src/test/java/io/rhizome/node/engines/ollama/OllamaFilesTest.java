// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.engines.probe.ModelOrigins;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class OllamaFilesTest {
  private static final String DIGEST = "sha256:" + "ab".repeat(32);

  private static OllamaManifest manifest(String digest, String size) throws ModelException {
    return OllamaManifest.parse(
        ByteString.copyFromUtf8(
            "{\"layers\":[{\"digest\":\"%s\",\"size\":%s}]}".formatted(digest, size)));
  }

  @Test
  void findsTheManifestOfEachFormOfName() throws ModelException {
    Path models = Path.of("m");
    assertThat(OllamaName.parse("llama3.2").manifestIn(models))
        .isEqualTo(Path.of("m/manifests/registry.ollama.ai/library/llama3.2/latest"));
    assertThat(OllamaName.parse("hf.co/owner/Name-GGUF:Q4_K_M").manifestIn(models))
        .isEqualTo(Path.of("m/manifests/hf.co/owner/Name-GGUF/Q4_K_M"));
    assertThat(OllamaName.parse("registry.ollama.ai/owner/a:1b")).hasToString("owner/a:1b");
    assertThat(OllamaName.shorten("library/a:1b")).isEqualTo("a:1b");
  }

  /** The recording holds the answers and the directory of a real Ollama 0.40.4. */
  @Test
  void findsEachModelOfOllama040ByItsListedDigest(@TempDir Path models) throws Exception {
    JsonNode recorded;
    try (InputStream in = getClass().getResourceAsStream("ollama-0.40.4.json")) {
      recorded = new ObjectMapper().readTree(in);
    }
    for (Map.Entry<String, JsonNode> file : recorded.path("files").properties()) {
      Path path = models.resolve(file.getKey());
      Files.createDirectories(path.getParent());
      Files.writeString(path, file.getValue().asText());
    }
    OllamaDirectory directory = new OllamaDirectory(models);

    assertThat(recorded.path("models").findValuesAsText("name"))
        .containsExactlyInAnyOrder("created:1b", "pulled:1b", "listed:1b", "mlx:1b");
    for (JsonNode tag : recorded.path("models")) {
      OllamaName name = OllamaName.parse(tag.path("name").asText());
      Digest id = OllamaApi.idOf(tag).orElseThrow();
      assertThat(id).hasToString(tag.path("digest").asText());
      OllamaManifest manifest = directory.manifest(name, id).orElseThrow();
      assertThat(manifest.totalBytes()).isEqualTo(tag.path("size").asLong());
      assertThat(name.model().equals("mlx"))
          .isEqualTo(manifest.needsMlx())
          .isEqualTo(ModelOrigins.isMlx(tag))
          .isEqualTo(
              OllamaDirectory.of(recorded.path("modelfiles").path(name.toString()).asText())
                  .isEmpty());
      assertThat(directory.manifest(name, Digest.sha256(new byte[1]))).isEmpty();
      assertThat(directory.holdsOneOf(List.of(tag))).isTrue();
      assertThat(new OllamaDirectory(models.resolve("blobs")).holdsOneOf(List.of(tag))).isFalse();
      assertThatThrownBy(() -> new OllamaDirectory(models.resolve("unmounted")).manifest(name, id))
          .isInstanceOf(NoSuchFileException.class);
    }
  }

  @Test
  void tellsApartModelsThatShareANameInTheMesh() {
    assertThat(OllamaName.isSame("Mine", "registry.ollama.ai/library/mine:latest")).isTrue();
    assertThat(OllamaName.isSame("a:1b", "a-1b:latest")).isFalse();
    assertThat(OllamaName.isSame("owner/a", "owner-a")).isFalse();
    assertThat(OllamaName.isSame("a b", "a")).isFalse();
  }

  @Test
  void refusesNamesAndDigestsThatLeaveTheDirectory() {
    for (String name : List.of("../a/b", "a/../b", "a:..", "/a", "a\\b", "a/b/c/d", "", "a b")) {
      assertThatThrownBy(() -> OllamaName.parse(name)).hasMessageContaining("is not the name");
    }
    assertThatThrownBy(() -> manifest("../../id_ed25519", "1")).hasMessageContaining("digest");
  }

  @Test
  void refusesMalformedManifests() {
    for (String size : List.of("-1", "1.5", "\"1\"", "null", "1" + "0".repeat(30))) {
      assertThatThrownBy(() -> manifest(DIGEST, size)).hasMessageContaining("has the size");
    }
    for (String text : List.of("", "[]", "{", "{\"layers\":[]}", "{\"layers\":[1]}")) {
      assertThatThrownBy(() -> OllamaManifest.parse(ByteString.copyFromUtf8(text)))
          .hasMessageStartingWith("Ollama's manifest is not valid");
    }
  }

  @Test
  void findsTheDirectoryInAModelfile() {

    assertThat(
            OllamaDirectory.of(
                "# FROM a:1b\n\nFROM /srv/my models/blobs/%s\nTEMPLATE x\n"
                    .formatted(DIGEST.replace(':', '-'))))
        .contains(new OllamaDirectory(Path.of("/srv/my models")));
    assertThat(OllamaDirectory.of("FROM a:cloud\n")).isEmpty();
  }

  @Test
  void looksForTheDirectoryWhereOllamaDoes() {
    assertThat(OllamaDirectory.ofThisUser(Map.of("HOME", "ann", "USERPROFILE", "ann")).models())
        .isEqualTo(Path.of("ann", ".ollama", "models"));
    assertThat(OllamaDirectory.ofThisUser(Map.of("OLLAMA_MODELS", " \"my models\"")).models())
        .isEqualTo(Path.of("my models"));
    assertThat(OllamaDirectory.ofThisUser(Map.of("OLLAMA_MODELS", "a\0b", "HOME", "")).models())
        .isEqualTo(Path.of(System.getProperty("user.home"), ".ollama", "models"));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "expects Unix's paths")
  void grantsOnlyTheWayToTheModels() {
    OllamaDirectory directory = new OllamaDirectory(Path.of("/usr/share/ollama/.ollama/models"));
    assertThat(directory.grantCommand("ann", path -> !path.startsWith("/usr/share/ollama")))
        .isEqualTo("sudo setfacl -m u:ann:x /usr/share/ollama /usr/share/ollama/.ollama");
    assertThat(directory.grantCommand("ann", path -> true))
        .isEqualTo("sudo setfacl -R -m u:ann:rX,d:u:ann:rX /usr/share/ollama/.ollama/models");
  }
}
