// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.HttpHeaders;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * One request to a {@link LinearModel} or the {@link SharedModel}, with its outcome. No two
 * requests have the same input.
 *
 * @param answer has the status 0 if the connection or the command failed
 */
public record Inference(MeshNode entry, String model, long x, Duration start, Http.Answer answer) {
  /** The default deadline, of a node and of {@code rhizome infer}. */
  public static final Duration DEADLINE = Duration.ofSeconds(30);

  private static final Duration CLIENT_LIMIT = DEADLINE.multipliedBy(2);

  /** Sends a request over REST. The model's name may end with {@code /versions/N}. */
  public static Inference overRest(Stage stage, MeshNode entry, String model) {
    Mesh mesh = stage.mesh();
    Duration start = stage.world().now();
    String url = mesh.url(entry, "/v2/models/" + model + "/infer");
    long x = input(start);
    return new Inference(
        entry,
        model,
        x,
        start,
        mesh.http().post(url, mesh.key("client"), body(model, x), CLIENT_LIMIT));
  }

  /** Sends a request over gRPC, with {@code rhizome infer}. */
  public static Inference overGrpc(Stage stage, MeshNode entry, String model) throws IOException {
    Duration start = stage.world().now();
    long x = input(start);
    Path file =
        Files.writeString(stage.world().directory().resolve("request.json"), body(model, x));
    Program infer =
        stage
            .mesh()
            .startCommand(
                entry,
                "infer",
                model,
                "--json",
                "--input",
                file.toString(),
                "--api-key=" + stage.mesh().key("client"))
            .await(CLIENT_LIMIT);
    Http.Answer answer =
        infer.succeeded()
            ? new Http.Answer(200, infer.out(), HttpHeaders.of())
            : new Http.Answer(0, infer.err(), HttpHeaders.of());
    return new Inference(entry, model, x, start, answer);
  }

  /**
   * Spreads the times evenly over 36 bits, one to one. Inputs that grew with the time would be
   * drift.
   */
  private static long input(Duration start) {
    return (start.toNanos() / 1_000 * 0x9E3779B97L) & ((1L << 36) - 1);
  }

  private static String body(String model, long x) {
    if (model.startsWith(SharedModel.NAME)) {
      return SharedModel.body(x);
    }
    return "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"INT64\",\"shape\":[2],\"data\":[%d,1]}]}"
        .formatted(x);
  }

  public boolean succeeded() {
    return answer.status() == 200;
  }

  /** Whether the request got exactly the answer of this model. */
  public boolean wasAnsweredBy(LinearModel expected) {
    return succeeded()
        && answer.json().path("model_name").asText().equals(expected.name())
        && answer
            .json()
            .at("/outputs/0/data")
            .toString()
            .equals("[" + expected.factor() * x + "," + expected.factor() + "]");
  }

  /**
   * Returns whether a {@link SharedModel} gave all rows in their order, as the named version does.
   */
  public boolean hasItsRows() {
    return answer
        .json()
        .at("/outputs/0/data")
        .valueStream()
        .map(JsonNode::asInt)
        .toList()
        .equals(SharedModel.pixels(x).stream().map(gray -> gray * version()).toList());
  }

  /** The version that the answer names. */
  public int version() {
    return answer.json().path("model_version").asInt();
  }

  /** The name of the node that ran the request. */
  public String holder() {
    return parameters().path("rhizome_served_by").asText();
  }

  /** The names of the nodes that handled the request, from the entry to the holder. */
  public List<String> path() {
    return List.of(parameters().path("rhizome_path").asText().split(",", -1));
  }

  private JsonNode parameters() {
    return answer.json().path("parameters");
  }

  @Override
  public String toString() {
    return "%s(%d) at %s, sent at %d s, got %d %s"
        .formatted(model, x, entry, start.toSeconds(), answer.status(), answer.text().strip());
  }
}
