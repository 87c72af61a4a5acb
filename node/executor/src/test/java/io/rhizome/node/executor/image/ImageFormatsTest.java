// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares each kind of file with Pillow; see {@code make_formats.py}. */
class ImageFormatsTest {
  static Stream<Arguments> files() throws IOException {
    return Files.readAllLines(Images.RESOURCES.resolve("../formats/checksums.txt")).stream()
        .map(line -> Arguments.of((Object[]) line.split(" ", 2)));
  }

  @ParameterizedTest
  @MethodSource("files")
  void decodesAsPillowDoes(String name, long expected) throws Exception {
    EncodedImage image = EncodedImage.parse(ByteBuffer.wrap(file(name)));
    ImageSize size = ImageSize.of(image);
    CRC32 checksum = new CRC32();

    for (float sample : Images.decode(file(name), "rgb", size.height(), size.width())) {
      checksum.update((int) sample);
    }

    assertThat(checksum.getValue()).as(name).isEqualTo(expected);
    Images.assertSameInStrips(image, image.decodedBytes() / 3);
  }

  @ParameterizedTest
  @MethodSource("files")
  void aReducedImageHasEveryThirdPixel(String name) throws Exception {
    EncodedImage image = EncodedImage.parse(ByteBuffer.wrap(file(name))).withoutOrientation();
    if (image.isWebp()) {
      // Its decoder averages the pixels.
      assertThat(RasterPixels.decode(image, 3, false).width()).isEqualTo(7);
      return;
    }
    float[][] whole = new float[1][image.width()];
    float[][] reduced = new float[1][EncodedImage.reduce(image.width(), 3)];

    RasterPixels.decode(image, 1, false).readRow(9, whole);
    RasterPixels.decode(image, 3, false).readRow(3, reduced);

    for (int x = 0; x < reduced[0].length; x++) {
      assertThat(reduced[0][x]).as(name).isEqualTo(whole[0][3 * x]);
    }
  }

  @ParameterizedTest
  @MethodSource("files")
  void refusesHalfAFile(String name) throws Exception {
    byte[] half = Arrays.copyOf(file(name), file(name).length / 2 - 40);

    assertThatThrownBy(() -> Images.decode(half, "rgb", 4, 4)).hasMessageContaining("ends early");
  }

  @ParameterizedTest
  @CsvSource({"lzma, COMPRESSION 34925", "lab, INTERPRETATION 8", "strip, 25000000 bytes"})
  void namesWhatItDoesNotSupportInATiff(String name, String feature) {
    assertThatThrownBy(() -> Images.decode(file("refused-" + name + ".tif"), "rgb", 4, 4))
        .hasMessageEndingWith(feature + ": send it as PNG or JPEG");
  }

  @Test
  void refusesATiffWhoseCodesExpandBeyondItsSize() throws Exception {
    ByteBuffer tiff = ByteBuffer.wrap(file("refused-strip.tif")).order(ByteOrder.LITTLE_ENDIAN);
    int widthAt = tiff.getInt(4) + 10;
    tiff.putInt(widthAt, 1);

    assertThatThrownBy(() -> Images.decode(tiff.array(), "rgb", 4, 4))
        .hasMessageEndingWith("has too many pixels");
  }

  @Test
  void aTextThatBeginsLikeABitmapIsNoImage() {
    assertThat(MediaFormat.of(StandardCharsets.UTF_8.encode("BMW opens a plant in Hungary")))
        .isEmpty();
  }

  private static byte[] file(String name) throws IOException {
    return Images.file("../formats/" + name);
  }
}
