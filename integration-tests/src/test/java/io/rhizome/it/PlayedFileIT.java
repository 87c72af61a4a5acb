// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.sources.ProgramHost;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;

/** A pipeline on a video file of ten frames, at one node. */
final class PlayedFileIT {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final String FRAME = "/admin/v1/pipelines/clip/frame";

  @Test
  void keepsItsLastFindsAndPlaysAgainOnlyForAChangedDocument() throws Exception {
    assumeTrue(
        ProgramHost.missingPrograms().isEmpty(),
        () -> "not installed: " + ProgramHost.missingPrograms());
    try (LocalMesh mesh = LocalMesh.create(Checkout.find(), 1, "plant")) {
      mesh.useQuickJit();
      NodeProcess node = mesh.node(1);
      ProgramHost.loopback(Files.createDirectories(node.directory().resolve("videos")))
          .run("ffmpeg", "-v error -f lavfi -i color=white:size=64x64:rate=5:duration=2 clip.mkv");
      mesh.startAll();
      mesh.pushImageDigits(1);
      String key = mesh.operate(1, "key", "create", "screen", "--role", "viewer").out().strip();
      apply(mesh, "standard");

      await().until(() -> read(node, FRAME, key).path("kept").has("10"));
      JsonNode kept = read(node, FRAME, key).path("kept");
      assertThat(kept.fieldNames()).toIterable().hasSize(8).contains("3", "10");
      assertThat(read(node, FRAME + "?number=3", key).path("result")).isEqualTo(kept.path("3"));
      assertThat(get(node, FRAME + "?number=2", key).statusCode()).isEqualTo(404);
      assertThat(awaitEnd(mesh).at("/inputs/kept").asInt()).isEqualTo(10);

      await().until(() -> Files.exists(node.directory().resolve("scenes/clip")));
      node.kill();
      mesh.restart(1);
      assertThat(awaitEnd(mesh).at("/inputs/kept").asInt()).isZero();

      apply(mesh, "batch");
      await().until(() -> awaitEnd(mesh).at("/inputs/kept").asInt() == 10);
    }
  }

  private static JsonNode read(NodeProcess node, String path, String key) throws Exception {
    return new ObjectMapper().readTree(get(node, path, key).body());
  }

  private static HttpResponse<String> get(NodeProcess node, String path, String key)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.httpPort() + path))
            .header("Authorization", "Bearer " + key)
            .build();
    return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
  }

  private static void apply(LocalMesh mesh, String priority) throws Exception {
    Path file =
        Files.writeString(
            mesh.directory().resolve("policy.yaml"),
            """
            kind: Pipeline
            name: clip
            spec:
              site: plant
              viewers: true
              priority: %s
              source: {file: clip.mkv, fps: 5}
              steps: [{model: digits}]
            """
                .formatted(priority));
    await().until(() -> mesh.tryToOperate(1, "apply", "-f", file.toString()).exit() == 0);
  }

  private static JsonNode awaitEnd(LocalMesh mesh) {
    return await()
        .until(
            () -> mesh.operate(1, "pipeline", "status", "--json").json().at("/pipelines/0"),
            clip -> clip.path("state").asText().equals("ended"));
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(300));
  }
}
