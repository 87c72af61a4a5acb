// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.it.Checkout;
import io.rhizome.it.InferResponses;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** Measures the accuracy of a text model pulled from the hub. */
public final class MinilmRow implements ServeRow {
  public static final String REPOSITORY = "Xenova/all-MiniLM-L6-v2";
  private static final int HTTP_OK = 200;
  private static final int TEXTS_A_REQUEST = 8;
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  @Override
  public String name() {
    return "minilm";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "all-MiniLM-L6-v2, pulled as hf://" + REPOSITORY + "; cosine: the least between the node's",
        "vectors of the texts in deploy/models/sentences.json, " + TEXTS_A_REQUEST,
        "a request, and those of sentence-transformers");
  }

  @Override
  public Optional<String> skipReason() throws InterruptedException {
    return findHubFault();
  }

  /** Returns why the model cannot be pulled; empty if it can. */
  public static Optional<String> findHubFault() throws InterruptedException {
    String hub = System.getenv().getOrDefault("HF_ENDPOINT", "https://huggingface.co");
    URI address = URI.create(hub + "/api/models/" + REPOSITORY + "/revision/main");
    try {
      HttpResponse<Void> answer =
          HttpClient.newHttpClient()
              .send(
                  HttpRequest.newBuilder(address).timeout(CALL_LIMIT).build(),
                  HttpResponse.BodyHandlers.discarding());
      return answer.statusCode() == HTTP_OK
          ? Optional.empty()
          : Optional.of(hub + " answers " + answer.statusCode() + " for " + REPOSITORY);
    } catch (IOException e) {
      return Optional.of(hub + " cannot be reached");
    }
  }

  @Override
  public Readings run(ServeMesh mesh, Scale scale) throws IOException, InterruptedException {
    String downloads = mesh.directory().resolve("downloads").toString();
    mesh.operate(
        "model",
        "pull",
        "hf://" + REPOSITORY,
        "--name",
        name(),
        "--downloads",
        downloads,
        "--truncate");
    return new Readings().with("cosine", leastCosine(mesh));
  }

  private double leastCosine(ServeMesh mesh) throws IOException {
    Checkout checkout = Checkout.find();
    JsonNode sentences =
        new ObjectMapper()
            .readTree(checkout.root().resolve("deploy/models/sentences.json").toFile());
    byte[] vectors = Base64.getDecoder().decode(sentences.path("vectors").asText());
    FloatBuffer expected = ByteBuffer.wrap(vectors).order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
    int texts = sentences.path("texts").size();
    int size = expected.remaining() / texts;
    double least = 1;
    for (int first = 0; first < texts; first += TEXTS_A_REQUEST) {
      int end = Math.min(texts, first + TEXTS_A_REQUEST);
      ModelInferRequest.InferInputTensor.Builder input =
          ModelInferRequest.InferInputTensor.newBuilder()
              .setName("text")
              .setDatatype("BYTES")
              .addShape(end - first);
      for (int i = first; i < end; i++) {
        String text = sentences.path("texts").path(i).asText();
        input.getContentsBuilder().addBytesContents(ByteString.copyFromUtf8(text));
      }
      ModelInferRequest request =
          ModelInferRequest.newBuilder().setModelName(name()).addInputs(input).build();
      float[] got = InferResponses.floats(mesh.client().infer(request, CALL_LIMIT));
      for (int i = first; i < end; i++) {
        least = Math.min(least, cosine(expected, i * size, got, (i - first) * size, size));
      }
    }
    return least;
  }

  private static double cosine(FloatBuffer one, int from, float[] other, int otherFrom, int size) {
    double product = 0;
    double oneSquares = 0;
    double otherSquares = 0;
    for (int i = 0; i < size; i++) {
      double a = one.get(from + i);
      double b = other[otherFrom + i];
      product += a * b;
      oneSquares += a * a;
      otherSquares += b * b;
    }
    return product / Math.sqrt(oneSquares * otherSquares);
  }
}
