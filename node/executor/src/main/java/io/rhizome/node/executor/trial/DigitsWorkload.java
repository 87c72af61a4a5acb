// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.trial;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A small convolutional network, as ONNX or TorchScript, with a batch of seeded random images. */
record DigitsWorkload(Manifest manifest, Path directory) implements Workload {
  private static final int IMAGES = 256;
  private static final int SIDE = 8;
  private static final long LIMIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  static DigitsWorkload of(String engine, Path file) throws IOException {
    Manifest manifest =
        new Manifest(
            "trial",
            1,
            engine,
            List.of(GpuTrial.describe(file)),
            List.of(TensorSpec.parse("pixels:FP32[-1,1,8,8]")),
            List.of(TensorSpec.parse("logits:FP32[-1,10]")),
            new TreeMap<>(Map.of(Batching.SWITCH, "false")));
    return new DigitsWorkload(manifest, file.toAbsolutePath().resolveSibling(""));
  }

  @Override
  public int items() {
    return IMAGES;
  }

  @Override
  public String unit() {
    return "images";
  }

  @Override
  public double[] run(Executor executor, Digest model)
      throws InferenceException, InterruptedException {
    CompletableFuture<List<Tensor>> answer = new CompletableFuture<>();
    executor.infer(
        new Executor.Inference(
            model, List.of(images()), List.of(), System.nanoTime() + LIMIT_NANOS),
        new Executor.Responses() {
          @Override
          public void onResponse(List<Tensor> outputs) {
            answer.complete(outputs);
          }

          @Override
          public void onCompleted() {}

          @Override
          public void onFailed(InferenceException failure) {
            answer.completeExceptionally(failure);
          }
        });
    FloatBuffer logits =
        GpuTrial.await(answer).get(0).data().slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
    return IntStream.range(0, logits.limit()).mapToDouble(logits::get).toArray();
  }

  private static Tensor images() {
    Random random = new Random(1);
    ByteBuffer data =
        ByteBuffer.allocate(IMAGES * SIDE * SIDE * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    while (data.hasRemaining()) {
      data.putFloat(random.nextFloat());
    }
    List<Long> shape = List.of((long) IMAGES, 1L, (long) SIDE, (long) SIDE);
    return new Tensor("pixels", Datatype.FP32, shape, data.flip());
  }
}
