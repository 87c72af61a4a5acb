// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import javax.imageio.ImageIO;

/** The largest requests that the manual allows, for MiniLM and ResNet-18. */
final class LargestRequests {
  static final String TEXT_MODEL = "minilm";
  static final String IMAGE_MODEL = "resnet";
  static final String UNSPLIT_MODEL = "digits";
  static final Duration LIMIT = Duration.ofMinutes(5);

  /** {@code request.maxBytes}, less some room for the JSON or the form around the content. */
  private static final int BYTES = (16 << 20) - (128 << 10);

  private static final int MAX_TEXTS = 16_384;
  private static final int MAX_IMAGES = 256;

  private final String base;

  /** A named request. */
  record Kind(String name, HttpRequest request) {}

  /**
   * The end of a request.
   *
   * @param status 0 if the connection broke
   * @param error empty for an answer
   */
  record Outcome(String kind, int status, String error) {}

  LargestRequests(int httpPort) {
    this.base = "http://127.0.0.1:" + httpPort;
  }

  /** Java 17's client can lose a quick answer on a connection that it uses again (JDK-8338569). */
  CompletableFuture<Outcome> send(Kind kind) {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .build()
        .sendAsync(
            kind.request(),
            head ->
                head.statusCode() == 200
                    ? HttpResponse.BodySubscribers.replacing("")
                    : HttpResponse.BodySubscribers.ofString(StandardCharsets.UTF_8))
        .handle((response, failure) ->
            response == null
                ? new Outcome(kind.name(), 0, String.valueOf(failure))
                : new Outcome(kind.name(), response.statusCode(), response.body()));
  }

  /** The most texts in the most bytes, whose answer has 24 MiB. */
  Kind mostTexts() {
    List<String> texts = new ArrayList<>(Collections.nCopies(MAX_TEXTS - 8, "a"));
    texts.addAll(Collections.nCopies(8, "pump leak ".repeat(BYTES / 80)));
    return embeddings("most texts", texts);
  }

  Kind longTexts() {
    return embeddings("long texts", Collections.nCopies(16, "pump leak ".repeat(BYTES / 160)));
  }

  private Kind embeddings(String name, List<String> texts) {
    String body =
        "{\"model\":\"%s\",\"truncate\":true,\"input\":[\"%s\"]}"
            .formatted(TEXT_MODEL, String.join("\",\"", texts));
    return post(name, "/v1/embeddings", utf8(body), "Content-Type", "application/json");
  }

  Kind mostImages() throws IOException {
    return form("most images", encode(noise(320, 240, 1), "jpeg"), MAX_IMAGES);
  }

  Kind phonePhotos() throws IOException {
    byte[] photo = encode(noise(4_000, 3_000, 4), "jpeg");
    return form("phone photos", photo, BYTES / photo.length);
  }

  /** An image of 256 MiB, decoded. */
  Kind largestImage() throws IOException {
    BufferedImage black = new BufferedImage(9_400, 9_400, BufferedImage.TYPE_3BYTE_BGR);
    return form("largest image", encode(black, "png"), 1);
  }

  /** Images as ResNet's own tensor. */
  Kind tensors() {
    return tensors("tensors", IMAGE_MODEL, "pixel_values", 3, 224);
  }

  /** 65,000 digits for one call of a model, whose first layer alone makes 254 MiB of them. */
  Kind unsplitTensors() {
    return tensors("unsplit tensors", UNSPLIT_MODEL, "pixels", 1, 8);
  }

  private Kind tensors(String name, String model, String input, int channels, int side) {
    int rowBytes = channels * side * side * Float.BYTES;
    int rows = BYTES / rowBytes;
    byte[] head =
        utf8(
            "{\"inputs\":[{\"name\":\"%s\",\"datatype\":\"FP32\",\"shape\":[%d,%d,%d,%d],\"parameters\":{\"binary_data_size\":%d}}]}"
                .formatted(input, rows, channels, side, side, rows * rowBytes));
    return post(
        name,
        "/v2/models/" + model + "/infer",
        Arrays.copyOf(head, head.length + rows * rowBytes),
        "Inference-Header-Content-Length",
        Integer.toString(head.length));
  }

  private Kind form(String name, byte[] file, int count) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      body.writeBytes(
          utf8("--part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a\"\r\n\r\n"));
      body.writeBytes(file);
      body.writeBytes(utf8("\r\n"));
    }
    body.writeBytes(utf8("--part--\r\n"));
    return post(
        name,
        "/v2/models/" + IMAGE_MODEL + "/infer",
        body.toByteArray(),
        "Content-Type",
        "multipart/form-data; boundary=part");
  }

  private Kind post(String name, String path, byte[] body, String header, String value) {
    return new Kind(
        name,
        HttpRequest.newBuilder(URI.create(base + path))
            .timeout(LIMIT)
            .header(header, value)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build());
  }

  /** Draws squares of random colours, whose side decides how well the image compresses. */
  private static BufferedImage noise(int width, int height, int side) {
    BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_INT_RGB);
    Random random = new Random(1);
    int[] square = new int[side * side];
    for (int y = 0; y < height; y += side) {
      for (int x = 0; x < width; x += side) {
        Arrays.fill(square, random.nextInt());
        image.getRaster().setDataElements(x, y, side, side, square);
      }
    }
    return image;
  }

  private static byte[] encode(BufferedImage image, String format) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    ImageIO.write(image, format, file);
    return file.toByteArray();
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
