// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.executor.tasks.TextShapes;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import io.rhizome.store.vectors.VectorFingerprint;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;

/** Takes the {@link VectorFingerprint} of a loaded embedder of texts or images. Blocks. */
public final class VectorProbe {
  private static final Duration CALL_LIMIT = Duration.ofMinutes(2);
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final int IMAGE_SIDE = 96;
  private static final int BMP_HEADER_BYTES = 54;

  private VectorProbe() {}

  /** Returns whether a model turns texts or images into vectors. */
  public static boolean embeds(Manifest model) {
    if (GgufOptions.isGguf(model)) {
      return GgufOptions.makesVectors(model.parameters());
    }
    List<TensorSpec> inputs = model.clientInputs();
    return inputs.size() == 1
        && inputs.get(0).datatype() == Datatype.BYTES
        && model.clientOutputs().stream()
            .anyMatch(output ->
                output.name().equals(TaskOutputs.EMBEDDING) && output.datatype() == Datatype.FP32);
  }

  /**
   * Runs a model that {@link #embeds} on the fixed inputs.
   *
   * @throws IOException if it gives no usable vectors; the message says why
   */
  public static VectorFingerprint take(
      Executor executor, Digest id, Manifest model, LongSupplier nanoClock)
      throws IOException, InterruptedException {
    boolean ofImages =
        !model.preprocess().isEmpty()
            || (model.task() != null
                && model.task().name().equals(TaskType.IMAGE_FEATURE_EXTRACTION.id()));
    boolean ofBoth = model.clientInputs().get(0).name().equals(TextShapes.TEXT_OR_IMAGE);
    List<float[]> vectors = new ArrayList<>();
    try {
      for (String text : VectorFingerprint.TEXTS) {
        vectors.add(
            GgufOptions.isGguf(model)
                ? askServer(executor.server(id), text)
                : run(
                    executor,
                    id,
                    model,
                    ofImages || (ofBoth && vectors.size() % 2 == 1)
                        ? image(vectors.size())
                        : text.getBytes(StandardCharsets.UTF_8),
                    nanoClock));
      }
      return VectorFingerprint.of(vectors);
    } catch (InferenceException | IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static float[] run(
      Executor executor, Digest id, Manifest model, byte[] element, LongSupplier nanoClock)
      throws IOException, InterruptedException {
    TensorSpec input = model.clientInputs().get(0);
    Tensor row =
        ByteStrings.tensor(
            input.name(), Collections.nCopies(input.shape().size(), 1L), List.of(element));
    CompletableFuture<float[]> vector = new CompletableFuture<>();
    executor.infer(
        new Executor.Inference(
            id,
            List.of(row),
            List.of(TaskOutputs.EMBEDDING),
            nanoClock.getAsLong() + CALL_LIMIT.toNanos()),
        new Executor.Responses() {
          @Override
          public void onResponse(List<Tensor> outputs) {
            FloatBuffer values =
                outputs.get(0).data().slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
            float[] copy = new float[values.remaining()];
            values.get(copy);
            vector.complete(copy);
          }

          @Override
          public void onCompleted() {
            vector.complete(new float[0]);
          }

          @Override
          public void onFailed(InferenceException failure) {
            vector.completeExceptionally(failure);
          }
        });
    try {
      return vector.get();
    } catch (ExecutionException e) {
      throw new IOException(InferenceException.innermostMessage(e), e);
    }
  }

  private static float[] askServer(ModelServer server, String text)
      throws IOException, InferenceException {
    ModelServer.Instance process = server.acquire();
    try {
      HttpURLConnection call =
          (HttpURLConnection)
              URI.create(process.url() + "/v1/embeddings").toURL().openConnection(Proxy.NO_PROXY);
      call.setConnectTimeout((int) CALL_LIMIT.toMillis());
      call.setReadTimeout((int) CALL_LIMIT.toMillis());
      call.setRequestProperty("Authorization", "Bearer " + process.key());
      call.setRequestProperty("Content-Type", "application/json");
      call.setDoOutput(true);
      try (OutputStream body = call.getOutputStream()) {
        body.write(JSON.writeValueAsBytes(Map.of("input", text)));
      }
      if (call.getResponseCode() != HttpURLConnection.HTTP_OK) {
        throw new IOException("llama.cpp answered with status " + call.getResponseCode());
      }
      try (InputStream answer = call.getInputStream()) {
        JsonNode values = JSON.readTree(answer).at("/data/0/embedding");
        float[] vector = new float[values.size()];
        for (int i = 0; i < vector.length; i++) {
          vector[i] = values.path(i).floatValue();
        }
        return vector;
      }
    } finally {
      server.release();
    }
  }

  /**
   * Draws a BMP file with a gradient, stripes and a disc, which differ with the index. Nodes keep
   * fingerprints, so the images cannot change.
   */
  private static byte[] image(int index) {
    int pixelBytes = 3 * IMAGE_SIDE * IMAGE_SIDE;
    ByteBuffer file =
        ByteBuffer.allocate(BMP_HEADER_BYTES + pixelBytes).order(ByteOrder.LITTLE_ENDIAN);
    file.put((byte) 'B').put((byte) 'M').putInt(file.capacity()).putInt(0).putInt(BMP_HEADER_BYTES);
    file.putInt(40).putInt(IMAGE_SIDE).putInt(IMAGE_SIDE).putShort((short) 1).putShort((short) 24);
    file.putInt(0).putInt(pixelBytes).position(BMP_HEADER_BYTES);
    for (int y = 0; y < IMAGE_SIDE; y++) {
      for (int x = 0; x < IMAGE_SIDE; x++) {
        int dx = x - 20 - 11 * index;
        int dy = y - 70 + 9 * index;
        int[] shades = {
          x + y,
          (x * (index % 3) + y * (index % 2)) / (4 + 2 * index) % 2 * 200,
          dx * dx + dy * dy < 400 ? 255 : 30
        };
        for (int channel = 0; channel < shades.length; channel++) {
          file.put((byte) shades[(channel + index) % shades.length]);
        }
      }
    }
    return file.array();
  }
}
