// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import static org.assertj.core.api.Assertions.assertThat;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtSession;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class RandomModelsTest {
  private static final int ROWS = 2;

  @TempDir private Path directory;

  /** The values matter: a processor takes longer for denormal ones, and NaN hides faults. */
  @Test
  void onnxRuntimeRunsAModelAndItsValuesNeitherVanishNorGrow() throws Exception {
    Path file = directory.resolve("dense.onnx");
    RandomModels.writeDense(file, 4);

    int width = RandomModels.DENSE_WIDTH;
    float[] values = new float[ROWS * width];
    for (int i = 0; i < values.length; i++) {
      values[i] = (i % 7 - 3) / 2f;
    }
    OrtEnvironment environment = OrtEnvironment.getEnvironment();
    try (OrtSession session = environment.createSession(file.toString());
        OnnxTensor rows =
            OnnxTensor.createTensor(
                environment, FloatBuffer.wrap(values), new long[] {ROWS, width});
        OrtSession.Result result = session.run(Map.of("x", rows))) {
      float[][] scores = (float[][]) result.get(0).getValue();
      assertThat(scores).hasDimensions(ROWS, width);
      float most = 0;
      for (float score : scores[0]) {
        most = Math.max(most, Math.abs(score));
      }
      assertThat(most).isBetween(0.01f, 1_000f);
    }
    try (ReferenceLoop loop = new ReferenceLoop(file)) {
      loop.runOnce(RandomModels.request("dense", ByteBuffer.allocate(width * Float.BYTES), width));
    }
  }
}
