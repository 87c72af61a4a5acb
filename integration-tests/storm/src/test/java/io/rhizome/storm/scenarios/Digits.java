// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.storm.world.Http;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The digits model in a mesh, and requests whose answers are compared with PyTorch's. */
final class Digits {
  static final String MODEL = "digits";
  private static final double TOLERANCE = 1e-5;
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final String REQUEST =
      """
      {"inputs": [{"name": "pixels", "datatype": "FP32", "shape": [1, 1, 8, 8], "data": %s}]}
      """;

  private final ScriptedMesh mesh;
  private final Path directory;
  private final JsonNode samples;

  Digits(ScriptedMesh mesh) throws IOException {
    this.mesh = mesh;
    directory = Path.of(mesh.world().option("models").orElseThrow());
    samples = new ObjectMapper().readTree(directory.resolve("digits-test.json").toFile());
  }

  Path file() {
    return directory.resolve("digits.onnx");
  }

  /** The file of a request for {@code rhizome infer}. */
  Path requestFile() {
    return directory.resolve("seven.json");
  }

  void push(int node) {
    mesh.operate(node, "model", "push", file().toString(), "--name", MODEL);
  }

  Http.Answer send(int entry, int image) {
    List<Double> pixels = new ArrayList<>();
    double scale = samples.get("scale").asDouble();
    sample("images", image).forEach(pixel -> pixels.add(pixel.asDouble() / scale));
    return mesh.infer(entry, MODEL, REQUEST.formatted(pixels), LIMIT);
  }

  /** Sends a request that must get PyTorch's answer, and returns the node that served it. */
  int classify(int entry, int image) {
    JsonNode answer = ScriptedMesh.succeeded(send(entry, image));
    JsonNode logits = answer.at("/outputs/0/data");
    JsonNode expected = sample("logits", image);
    assertThat(logits).hasSameSizeAs(expected);
    for (int i = 0; i < expected.size(); i++) {
      assertThat(logits.get(i).asDouble()).isCloseTo(expected.get(i).asDouble(), within(TOLERANCE));
    }
    return ScriptedMesh.number(answer.at("/parameters/rhizome_served_by").asText());
  }

  private JsonNode sample(String field, int image) {
    return samples.get(field).get(image % samples.get(field).size());
  }
}
