// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.image.Images;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** Compares steps of random sizes with Pillow and OpenCV; see {@code make_references.py}. */
class ReferenceImagesTest {
  private static final Path REFERENCES = Images.RESOURCES.resolveSibling("references");

  private final ImageMemory memory = new ImageMemory(64 << 20);

  @Test
  void concurrentRequestsGetEverySampleOfTheLibrary() throws IOException {
    List<String> cases = Files.readAllLines(REFERENCES.resolve("checksums.txt"));

    assertThat(cases).isNotEmpty();
    assertThat(cases.parallelStream().filter(line -> !matches(line))).isEmpty();
  }

  private boolean matches(String line) {
    List<String> fields = List.of(line.split(" ", 4));
    boolean framed = fields.get(2).equals("ULTRALYTICS");
    Preprocess steps =
        framed
            ? letterbox(ProcessingStep.parseAll(fields.get(3)).get(0))
            : Preprocess.compile(
                ProcessingStep.parseAll(fields.get(3) + " scale(1/255)"),
                TensorSpec.parse("x:FP32[-1,-1,-1,-1]"),
                ImageLibrary.valueOf(fields.get(2)));
    Path file = REFERENCES.resolve(fields.get(1));
    try (DecodedImages image =
        steps.decode(List.of(ByteBuffer.wrap(Files.readAllBytes(file))), memory)) {
      return checksum(image.elements().asFloatBuffer()) == Long.parseLong(fields.get(0), 16);
    } catch (IOException | ImageException e) {
      throw new AssertionError(line, e);
    }
  }

  private static Preprocess letterbox(ProcessingStep step) {
    int[] sizes = step.arguments().stream().mapToInt(Integer::parseInt).toArray();
    return Preprocess.letterbox(new Letterbox(sizes[0], sizes[1], sizes[2]), true);
  }

  private static long checksum(FloatBuffer samples) {
    CRC32 checksum = new CRC32();
    while (samples.hasRemaining()) {
      checksum.update(Math.round(samples.get() * 255));
    }
    return checksum.getValue();
  }
}
