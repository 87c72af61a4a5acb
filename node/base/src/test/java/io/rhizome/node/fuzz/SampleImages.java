// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.steps.DecodedImages;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Loads the executor's sample images, and decodes an image as a model's input. */
final class SampleImages {
  /** A header may claim 40 MiB of pixels. A node reserves that memory before it decodes them. */
  private static final ParserContract CONTRACT =
      new ParserContract(48 << 20, 50, Set.of(ImageException.class));

  private static final Preprocess STEPS =
      Preprocess.compile(
          ProcessingStep.parseAll("decode(rgb) resize(4,4)"), TensorSpec.parse("x:FP32[-1,3,4,4]"));

  private SampleImages() {}

  static List<byte[]> load(String... names) throws IOException {
    List<byte[]> images = new ArrayList<>();
    for (String name : names) {
      images.add(Files.readAllBytes(Path.of("../executor/src/test/resources/images", name)));
    }
    return images;
  }

  static boolean decodes(byte[] image) {
    return CONTRACT.parse(image, () -> decode(image)).isPresent();
  }

  private static List<Long> decode(byte[] image) throws ImageException {
    try (DecodedImages decoded =
        STEPS.decode(List.of(ByteBuffer.wrap(image)), new ImageMemory(64 << 20))) {
      return decoded.shape();
    }
  }
}
