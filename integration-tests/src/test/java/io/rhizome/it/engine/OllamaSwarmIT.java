// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** The real Ollama of node 3 gets a model from those of nodes 1 and 2 at once. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OllamaSwarmIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String MODEL = "smol:135m";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<OllamaServer> ollamas = new ArrayList<>();
  private LocalMesh mesh;

  @BeforeAll
  void start() throws IOException, InterruptedException {
    if (!OllamaServer.isInstalled()) {
      System.out.println("SKIPPED OllamaSwarmIT: " + OllamaServer.UNAVAILABLE);
      Assumptions.abort(OllamaServer.UNAVAILABLE);
    }
    mesh = LocalMesh.create(Checkout.find(), 3);
    mesh.useQuickJit();
    for (int i = 1; i <= 3; i++) {
      OllamaServer ollama = OllamaServer.in(mesh.directory(), String.valueOf(i));
      ollamas.add(ollama);
      if (i < 3) {
        ollama.addInstalledModels();
      }
      ollama.start(OllamaServer.program());
      // The limit leaves time to kill a holder.
      mesh.node(i).start("--set", "engines=" + ollama.url(), "--set", "transfer.maxRate=30000000");
    }
    mesh.awaitReady();
    awaitTwoHolders();
    await(() -> mesh.tryToOperate(3, "engine", "ls").out().contains("Ollama"));
  }

  @AfterAll
  void stop() {
    ollamas.forEach(OllamaServer::close);
    if (mesh != null) {
      mesh.close();
    }
  }

  @Test
  @Order(1)
  void aHolderWithADamagedFileDoesNotSpoilTheCopy() throws Exception {
    invertBytesOfWeights(2);
    try {
      assertThat(pull().get(LIMIT.toSeconds(), TimeUnit.SECONDS).body()).contains("success");
    } finally {
      invertBytesOfWeights(2);
    }

    assertThat(Files.mismatch(weights(3), weights(1))).isEqualTo(-1);
    assertThat(transferredBytes(3, "in")).isGreaterThanOrEqualTo(2 * Files.size(weights(1)));
    mesh.operate(3, "model", "rm", MODEL);
    awaitTwoHolders();
  }

  @Test
  @Order(2)
  void aCopyUsesBothHoldersAndSurvivesTheDeathOfOne() throws Exception {
    long first = transferredBytes(1, "out");
    long second = transferredBytes(2, "out");
    long fetched = transferredBytes(3, "in");
    long bytes = Files.size(weights(1));

    CompletableFuture<HttpResponse<String>> pull = pull();
    await(() ->
        transferredBytes(1, "out") > first + 1_000_000
            && transferredBytes(2, "out") > second + 1_000_000);
    mesh.node(2).kill();

    assertThat(pull.get(LIMIT.toSeconds(), TimeUnit.SECONDS).body()).contains("success");
    assertThat(Files.mismatch(weights(3), weights(1))).isEqualTo(-1);
    assertThat(transferredBytes(3, "in") - fetched).isBetween(bytes, bytes * 3 / 2);
  }

  private void awaitTwoHolders() {
    await(() ->
        mesh.tryToOperate(3, "model", "ls")
            .out()
            .matches("(?s).*" + MODEL + " +- +node-1 node-2 .*"));
  }

  private CompletableFuture<HttpResponse<String>> pull() {
    return http.sendAsync(
        request(3, "/api/pull")
            .POST(BodyPublishers.ofString("{\"model\":\"" + MODEL + "\"}"))
            .build(),
        BodyHandlers.ofString());
  }

  /** Changes a byte in each 64 KiB after the metadata. A second call restores the file. */
  private void invertBytesOfWeights(int node) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(weights(node).toFile(), "rw")) {
      for (long at = 16 << 20; at < file.length(); at += 64 << 10) {
        file.seek(at);
        int value = file.read();
        file.seek(at);
        file.write(~value);
      }
    }
  }

  private Path weights(int node) throws IOException {
    Path manifest =
        ollamas.getFirst().models().resolve("manifests/registry.ollama.ai/library/smol/135m");
    String digest = new ObjectMapper().readTree(manifest.toFile()).at("/layers/0/digest").asText();
    return ollamas.get(node - 1).models().resolve("blobs").resolve(digest.replace(':', '-'));
  }

  private long transferredBytes(int node, String direction)
      throws IOException, InterruptedException {
    Matcher metric =
        Pattern.compile(
                "(?m)^rhizome_transfer_bytes_total\\{.*direction=\"" + direction + "\".*} (\\S+)$")
            .matcher(http.send(request(node, "/metrics").build(), BodyHandlers.ofString()).body());
    assertThat(metric.find()).isTrue();
    return (long) Double.parseDouble(metric.group(1));
  }

  private HttpRequest.Builder request(int node, String path) {
    return HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + mesh.node(node).httpPort() + path))
        .timeout(LIMIT);
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(LIMIT).pollInterval(Duration.ofMillis(300)).until(condition);
  }
}
