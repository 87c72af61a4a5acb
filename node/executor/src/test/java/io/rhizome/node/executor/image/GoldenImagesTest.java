// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares decoding of every image type with Pillow's; see {@code make_images.py}. */
class GoldenImagesTest {
  record Golden(String file, String colours, int height, int width, List<Float> samples) {
    static Golden of(String line) {
      List<String> words = List.of(line.split(" "));
      return new Golden(
          words.get(0),
          words.get(1),
          Integer.parseInt(words.get(2)),
          Integer.parseInt(words.get(3)),
          words.stream().skip(4).map(Float::parseFloat).toList());
    }

    @Override
    public String toString() {
      return "%s as %s %d by %d".formatted(file, colours, height, width);
    }
  }

  static Stream<Golden> goldens() throws IOException {
    return Files.readAllLines(Images.RESOURCES.resolve("golden.txt")).stream().map(Golden::of);
  }

  @ParameterizedTest
  @MethodSource("goldens")
  void decodesAsPillowDoes(Golden golden) throws Exception {
    byte[] file = Images.file(golden.file);

    float[] got = Images.decode(file, golden.colours, golden.height, golden.width);

    assertThat(got).hasSize(golden.samples.size());
    double worst =
        IntStream.range(0, got.length)
            .mapToDouble(i -> Math.abs(got[i] - golden.samples.get(i)))
            .max()
            .orElseThrow();
    assertThat(worst).isZero();
  }

  static Stream<String> files() throws IOException {
    return goldens().map(Golden::file).distinct();
  }

  @ParameterizedTest
  @MethodSource("files")
  void stripsChangeNoSampleInAnyOrientation(String name) throws Exception {
    EncodedImage stored = EncodedImage.parse(ByteBuffer.wrap(Images.file(name)));
    for (int value = 1; value <= 8; value++) {
      Images.assertSameInStrips(
          new EncodedImage(
              stored.file(),
              stored.coding(),
              stored.width(),
              stored.height(),
              stored.pixelBytes(),
              stored.colours(),
              new Orientation(value)),
          stored.decodedBytes() / 3);
    }
  }

  @Test
  void everySupportedTestImageHasAGolden() throws IOException {
    List<String> covered = goldens().map(Golden::file).distinct().sorted().toList();
    try (Stream<Path> files = Files.list(Images.RESOURCES)) {
      assertThat(
              files
                  .map(file -> file.getFileName().toString())
                  .filter(name -> name.endsWith(".png") || name.endsWith(".jpg"))
                  .sorted())
          .isEqualTo(covered);
    }
  }

  /** Cameras write EXIF in place of JFIF, and that is left out before decoding. */
  @Test
  void decodesTheColoursOfAJpegWithoutAJfifHeader() throws Exception {
    byte[] jfif = Images.file("progressive.jpg");
    int segment = 2 + (jfif[4] & 0xff) * 256 + (jfif[5] & 0xff);
    assertThat(jfif[3] & 0xff).as("APP0").isEqualTo(0xe0);
    byte[] bare = new byte[jfif.length - segment];
    System.arraycopy(jfif, 0, bare, 0, 2);
    System.arraycopy(jfif, 2 + segment, bare, 2, bare.length - 2);

    assertThat(Images.decode(bare, "rgb", 16, 24))
        .containsExactly(Images.decode(jfif, "rgb", 16, 24));
  }
}
