// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.executor.image.JpegEncoder;
import io.rhizome.node.pipelines.steps.Finding;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.protocol.MalformedException;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The requests of the {@code zmq} detector of Frigate 0.18, and their answers. Each request begins
 * with a JSON header. No state is kept, because Frigate reconnects without a word.
 *
 * <ul>
 *   <li>{@code model_request} asks whether Frigate's model is loaded. The answer is always yes:
 *       after a no, Frigate uploads its file or stops detecting for good.
 *   <li>{@code model_data} is such an upload, and is refused.
 *   <li>Any other header describes the image in the second part. The answer is a header and a table
 *       of floats, with a row for each object: label, score, top, left, bottom, right. If the frame
 *       fails, the table is empty and the header has {@code error}, which Frigate ignores.
 * </ul>
 */
final class FrigateProtocol {
  private static final int ROWS = 20;
  private static final int COLUMNS = 6;
  private static final int TABLE_BYTES = ROWS * COLUMNS * Float.BYTES;
  private static final int MAX_HEADER_BYTES = 1024;
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final String LOADED = "{\"model_available\":true,\"model_loaded\":true}";
  private static final String NO_UPLOADS =
      "{\"model_saved\":false,\"model_loaded\":false,\"error\":\"a node runs no uploaded model; use: `rhizome model push`\"}";

  /** Finds the objects in an image. May block briefly. */
  interface Detector {
    CompletableFuture<StepResult> detect(byte[] jpeg) throws IOException;
  }

  private final Detector detector;
  private final LabelMap labels;
  private final FrigateFailures failures;

  FrigateProtocol(Detector detector, LabelMap labels, FrigateFailures failures) {
    this.detector = detector;
    this.labels = labels;
    this.failures = failures;
  }

  /** Returns the parts of the answer to a request's parts. The result never fails. */
  CompletableFuture<List<byte[]>> answer(List<byte[]> request) {
    try {
      JsonNode header = header(request);
      if (header.has("model_request") || header.has("model_data")) {
        return CompletableFuture.completedFuture(
            List.of(utf8(header.has("model_data") ? NO_UPLOADS : LOADED)));
      }
      if (request.size() != 2) {
        throw new MalformedException("a frame needs two parts, a header and a tensor");
      }
      BufferedImage frame = FrigateFrame.decode(header, request.get(1));
      return detector
          .detect(JpegEncoder.encode(frame))
          .thenApply(result -> answer(result, frame))
          .exceptionally(this::failed);
    } catch (IOException | MalformedException | RuntimeException e) {
      return CompletableFuture.completedFuture(failed(e));
    }
  }

  private static JsonNode header(List<byte[]> request) throws MalformedException {
    String expected =
        "a request must begin with a JSON object of at most " + MAX_HEADER_BYTES + " bytes";
    if (request.isEmpty() || request.get(0).length > MAX_HEADER_BYTES) {
      throw new MalformedException(expected);
    }
    try {
      return JSON.readTree(request.get(0));
    } catch (IOException e) {
      throw new MalformedException(expected, e);
    }
  }

  private List<byte[]> answer(StepResult result, BufferedImage frame) {
    ObjectNode header = result.writeModelsTo(tableHeader());
    long known =
        result.findings().stream().filter(one -> labels.numberOf(one.label()).isPresent()).count();
    if (known > ROWS || result.truncated()) {
      header.put("truncated", true);
    }
    return List.of(
        utf8(header.toString()), table(result.findings(), frame.getWidth(), frame.getHeight()));
  }

  /** Sorts by score, because Frigate stops reading at the first low one. */
  private byte[] table(List<Finding> findings, int width, int height) {
    ByteBuffer table = ByteBuffer.allocate(TABLE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (Finding finding :
        findings.stream().sorted(Comparator.comparingDouble(Finding::score).reversed()).toList()) {
      JsonNode box = finding.fields().path("box");
      if (!box.isObject()) {
        throw new CompletionException(
            new MalformedException(
                "model '%s' finds no boxes; use one for the task object-detection"
                    .formatted(finding.model())));
      }
      Optional<Integer> label = labels.numberOf(finding.label());
      if (label.isPresent() && table.hasRemaining()) {
        table.putFloat(label.get()).putFloat((float) finding.score());
        table.putFloat(share(box.path("ymin"), height)).putFloat(share(box.path("xmin"), width));
        table.putFloat(share(box.path("ymax"), height)).putFloat(share(box.path("xmax"), width));
      }
    }
    return table.array();
  }

  private static float share(JsonNode edge, int side) {
    return Math.max(0, Math.min(1, edge.floatValue() / side));
  }

  private List<byte[]> failed(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    String reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    failures.record(reason);
    return List.of(utf8(tableHeader().put("error", reason).toString()), new byte[TABLE_BYTES]);
  }

  private static ObjectNode tableHeader() {
    ObjectNode header = JSON.createObjectNode().put("dtype", "float32");
    header.putArray("shape").add(ROWS).add(COLUMNS);
    return header;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
