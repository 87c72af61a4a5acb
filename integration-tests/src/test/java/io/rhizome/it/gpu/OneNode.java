// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.gpu;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;

/** A mesh of one node, and the calls that these tests make to it. */
record OneNode(LocalMesh mesh) implements AutoCloseable {
  static final Duration LIMIT = Duration.ofMinutes(6);

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  static OneNode create() throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(Checkout.find(), 1);
    mesh.useQuickJit();
    return new OneNode(mesh);
  }

  /** Returns a file below the directory that a variable names, or skips the test. */
  static Path required(String variable, String file, String installer) {
    return required(
        Path.of(System.getenv().getOrDefault(variable, variable), file),
        variable + " from " + installer);
  }

  static Path required(Path file, String source) {
    if (!Files.exists(file)) {
      System.out.println("SKIPPED: this test needs " + source);
      Assumptions.abort("it needs " + source);
    }
    return file.toAbsolutePath();
  }

  String url() {
    return "http://127.0.0.1:" + mesh.node(1).httpPort();
  }

  /** Runs a command, and returns its output. */
  String run(String... arguments) throws IOException, InterruptedException {
    return mesh.operate(1, arguments).out();
  }

  void moveTo(String model, String device) throws IOException, InterruptedException {
    run("model", "unload", model);
    // A first load compiles shaders, which may outlast the limit of other commands.
    Process load = mesh.startOperating(1, "model", "load", model, "--device", device);
    String output = new String(load.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(load.waitFor()).as(output).isZero();
    assertRunsOn(model, device);
  }

  void assertRunsOn(String model, String device) throws IOException, InterruptedException {
    assertThat(run("model", "show", model)).containsPattern("(?m)^device +" + device + "$");
  }

  static HttpResponse<String> send(String url, String body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url))
            .timeout(LIMIT)
            .header("Content-Type", "application/json");
    return HTTP.send(
        (body.isEmpty() ? request : request.POST(BodyPublishers.ofString(body))).build(),
        BodyHandlers.ofString());
  }

  static JsonNode json(HttpResponse<String> response) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return new ObjectMapper().readTree(response.body());
  }

  HttpResponse<String> inferSeven(String model) throws IOException, InterruptedException {
    return send(
        url() + "/v2/models/" + model + "/infer", Files.readString(mesh.checkout().seven()));
  }

  @Override
  public void close() {
    mesh.close();
  }
}
