// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a client of the race sends, and how the answers to it are compared. */
sealed interface RaceInput {
  RaceInput PHOTO = new Jpeg("photo.jpg", "a JPEG of 1,920 by 1,080 pixels");
  RaceInput PHONE = new Jpeg("phone.jpg", "a JPEG of 12 million pixels");
  RaceInput SMALL = new Jpeg("small.jpg", "a JPEG of 450 by 300 pixels");
  RaceInput QUERY = new Texts(1, 10, 10, "a text of ten words");
  RaceInput DOCUMENT = new Texts(64, 40, 200, "64 passages of 40 to 200 words");
  RaceInput PASSAGES = new Passages("a query and 32 passages of 30 to 90 words");
  RaceInput SENTENCE = new Sentence("a sentence of ten words");

  String description();

  RaceRequest toNode(int port, RaceModel model, Path files, long seed) throws IOException;

  RaceRequest toScript(int port, RaceModel model, Path files, long seed) throws IOException;

  /** Returns true if the node's answer is the script's, within the tolerance of conversions. */
  boolean agrees(RaceModel model, JsonNode node, JsonNode script);

  /** An image of {@code prepare.py}. */
  record Jpeg(String file, String description) implements RaceInput {
    private static final double SCORE_TOLERANCE = 0.01;
    private static final String BINARY = "Content-Type: application/octet-stream";

    @Override
    public RaceRequest toNode(int port, RaceModel model, Path files, long seed) throws IOException {
      byte[] jpeg = Files.readAllBytes(files.resolve(file));
      int size = Integer.BYTES + jpeg.length;
      byte[] json =
          """
          {"outputs": [{"name": "classification"}], "inputs": [{"name": "%s", "shape": [1],
           "datatype": "BYTES", "parameters": {"binary_data_size": %d}}]}
          """
              .formatted(model == RaceModel.RESNET_TORCHSCRIPT ? "x" : "image", size)
              .getBytes(UTF_8);
      ByteBuffer body = ByteBuffer.allocate(json.length + size).order(ByteOrder.LITTLE_ENDIAN);
      body.put(json).putInt(jpeg.length).put(jpeg);
      return new RaceRequest(
          port,
          "/v2/models/" + model.modelName() + "/infer",
          body.array(),
          BINARY,
          "Inference-Header-Content-Length: " + json.length);
    }

    @Override
    public RaceRequest toScript(int port, RaceModel model, Path files, long seed)
        throws IOException {
      String path = model == RaceModel.VIT ? "/classes/vit" : "/classes/resnet";
      return new RaceRequest(port, path, Files.readAllBytes(files.resolve(file)), BINARY);
    }

    @Override
    public boolean agrees(RaceModel model, JsonNode node, JsonNode script) {
      return classesAgree(model, node, script);
    }

    static boolean classesAgree(RaceModel model, JsonNode node, JsonNode script) {
      String[] scoreAndClass = node.requiredAt("/outputs/0/data/0").asText().split(":", 3);
      JsonNode best = script.requiredAt("/data/0");
      double difference = Double.parseDouble(scoreAndClass[0]) - best.required("score").asDouble();
      return scoreAndClass[1].equals(best.required("class").asText())
          && (model == RaceModel.RESNET_INT8 || Math.abs(difference) <= SCORE_TOLERANCE);
    }
  }

  private static RaceRequest post(int port, String path, Map<String, ?> body) throws IOException {
    return new RaceRequest(
        port, path, new ObjectMapper().writeValueAsBytes(body), "Content-Type: application/json");
  }

  /** Random passages for the rerank API. */
  record Passages(String description) implements RaceInput {
    @Override
    public RaceRequest toNode(int port, RaceModel model, Path files, long seed) throws IOException {
      List<String> texts = new Texts(32, 30, 90, "").draw(seed);
      return post(
          port,
          "/v1/rerank",
          Map.of(
              "model",
              model.modelName(),
              "query",
              "when does the ferry leave",
              "documents",
              texts));
    }

    @Override
    public RaceRequest toScript(int port, RaceModel model, Path files, long seed)
        throws IOException {
      return toNode(port, model, files, seed);
    }

    @Override
    public boolean agrees(RaceModel model, JsonNode node, JsonNode script) {
      return node.path("results").size() == script.path("data").size()
          && node.requiredAt("/results/0/index").equals(script.requiredAt("/data/0/index"));
    }
  }

  /** A random sentence for a classifier. */
  record Sentence(String description) implements RaceInput {
    @Override
    public RaceRequest toNode(int port, RaceModel model, Path files, long seed) throws IOException {
      Map<String, Object> text =
          Map.of(
              "name",
              "text",
              "datatype",
              "BYTES",
              "shape",
              List.of(1),
              "data",
              new Texts(1, 10, 10, "").draw(seed));
      return post(
          port, "/v2/models/" + model.modelName() + "/infer", Map.of("inputs", List.of(text)));
    }

    @Override
    public RaceRequest toScript(int port, RaceModel model, Path files, long seed)
        throws IOException {
      return toNode(port, model, files, seed);
    }

    @Override
    public boolean agrees(RaceModel model, JsonNode node, JsonNode script) {
      return Jpeg.classesAgree(model, node, script);
    }
  }

  /** Random texts for OpenAI's embeddings API. */
  record Texts(int count, int minWords, int maxWords, String description) implements RaceInput {
    private static final double MIN_COSINE = 0.9999;
    private static final List<String> WORDS =
        List.of(
            "each morning a ferry carries fresh bread and letters to the island unless fog closes its harbour"
                .split(" ", -1));

    @Override
    public RaceRequest toNode(int port, RaceModel model, Path files, long seed) throws IOException {
      return post(port, "/v1/embeddings", Map.of("model", model.modelName(), "input", draw(seed)));
    }

    List<String> draw(long seed) {
      Random random = new Random(seed);
      return Stream.generate(() -> text(random)).limit(count).toList();
    }

    @Override
    public RaceRequest toScript(int port, RaceModel model, Path files, long seed)
        throws IOException {
      return toNode(port, model, files, seed);
    }

    @Override
    public boolean agrees(RaceModel model, JsonNode node, JsonNode script) {
      boolean same = node.path("data").size() == count;
      for (int i = 0; same && i < count; i++) {
        String vector = "/data/" + i + "/embedding";
        same = cosine(node.at(vector), script.at(vector)) >= MIN_COSINE;
      }
      return same;
    }

    private String text(Random random) {
      return random
          .ints(random.nextInt(minWords, maxWords + 1), 0, WORDS.size())
          .mapToObj(WORDS::get)
          .collect(Collectors.joining(" "));
    }

    private static double cosine(JsonNode one, JsonNode other) {
      return dot(one, other) / Math.sqrt(dot(one, one) * dot(other, other));
    }

    private static double dot(JsonNode one, JsonNode other) {
      double sum = 0;
      for (int i = 0; i < one.size(); i++) {
        sum += one.path(i).asDouble() * other.path(i).asDouble();
      }
      return sum;
    }
  }
}
