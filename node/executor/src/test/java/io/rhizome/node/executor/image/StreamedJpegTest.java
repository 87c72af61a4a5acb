// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.image.Resampling.Filter;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.awt.Rectangle;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StreamedJpegTest {
  @ParameterizedTest
  @ValueSource(strings = {"gray.jpg", "../references/turned-1.jpg"})
  void turningAfterTheResizeChangesNoSample(String name) throws Exception {
    EncodedImage stored = EncodedImage.parse(ByteBuffer.wrap(Images.file(name)));
    Random random = new Random(1);
    for (int i = 0; i < 80; i++) {
      EncodedImage image =
          new EncodedImage(
              stored.file(),
              stored.coding(),
              stored.width(),
              stored.height(),
              stored.pixelBytes(),
              Colours.PLAIN,
              new Orientation(1 + i % 8));
      Rectangle kept =
          new Rectangle(
              random.nextInt(9), random.nextInt(9), random.nextInt(1, 30), random.nextInt(1, 30));
      ImageSize scaled = new ImageSize(kept.height + 8, kept.width + 8);
      var target = new Resampling.Target(scaled, kept, Filter.BICUBIC);
      boolean rgb = random.nextBoolean();

      assertThat(StreamedJpeg.resize(image, target, rgb))
          .as("%s to %s", image, target)
          .isDeepEqualTo(Resampling.resize(RasterPixels.decode(image, 1, rgb), target));
    }
  }

  @Test
  void aPhotoOf12MillionPixelsFitsInFourMebibytes() throws Exception {
    Preprocess steps =
        Preprocess.compile(
            ProcessingStep.parseAll("decode(rgb) resize(235) crop(224,224)"),
            TensorSpec.parse("x:FP32[1,3,224,224]"));
    ByteBuffer file = ByteBuffer.wrap(Images.file("../photos/photo-12mp.jpg"));

    try (var images = steps.decode(List.of(file), new ImageMemory(4 << 20))) {
      assertThat(images.sizes()).containsExactly(new ImageSize(3_024, 4_032));
    }
  }
}
