// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import static org.assertj.core.api.Assertions.assertThat;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtSession;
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
    Path file = directory.resolve("resnet50.onnx");
    RandomModels.writeResnet50(file);

    int side = RandomModels.IMAGE_SIDE;
    float[] pixels = new float[ROWS * 3 * side * side];
    for (int i = 0; i < pixels.length; i++) {
      pixels[i] = (i % 7 - 3) / 2f;
    }
    OrtEnvironment environment = OrtEnvironment.getEnvironment();
    try (OrtSession session = environment.createSession(file.toString());
        OnnxTensor images =
            OnnxTensor.createTensor(
                environment, FloatBuffer.wrap(pixels), new long[] {ROWS, 3, side, side});
        OrtSession.Result result = session.run(Map.of("x", images))) {
      float[][] scores = (float[][]) result.get(0).getValue();
      assertThat(scores).hasDimensions(ROWS, 1000);
      float most = 0;
      for (float score : scores[0]) {
        most = Math.max(most, Math.abs(score));
      }
      assertThat(most).isBetween(0.01f, 1_000f);
    }
  }
}
