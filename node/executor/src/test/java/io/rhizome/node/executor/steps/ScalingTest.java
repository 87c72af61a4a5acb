// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.image.ImageSize;
import io.rhizome.node.executor.image.Resampling;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScalingTest {
  /** The sizes are those of transformers 5.27.1, except that no side becomes 0. */
  @ParameterizedTest
  @CsvSource({
    "TRANSFORMERS, 600, 800, 800, 1066",
    "TRANSFORMERS, 1080, 1920, 750, 1333",
    "TRANSFORMERS, 500, 1000, 666, 1333",
    "TRANSFORMERS, 194, 500, 517, 1332",
    "TRANSFORMERS, 40, 1344, 40, 1344",
    "TRANSFORMERS, 1344, 40, 1344, 40",
    "TRANSFORMERS_YOLOS, 600, 800, 800, 1056",
    "TRANSFORMERS_YOLOS, 1080, 1920, 736, 1328",
    "TRANSFORMERS_YOLOS, 500, 1000, 656, 1328",
    "TRANSFORMERS_YOLOS, 194, 500, 512, 1328",
    "TRANSFORMERS_YOLOS, 40, 1344, 32, 1344",
    "TRANSFORMERS_YOLOS, 1344, 40, 1328, 32",
    "TRANSFORMERS, 1, 60000, 1, 1333"
  })
  void fitsAsTransformersDoes(ImageLibrary library, int height, int width, int rows, int columns) {
    Scaling fit = new Scaling(0, 0, 800, 1_333, Resampling.Filter.BILINEAR, null, null);

    assertThat(fit.scaled(new ImageSize(height, width), library))
        .isEqualTo(new ImageSize(rows, columns));
  }
}
