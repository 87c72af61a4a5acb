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
import java.util.HexFormat;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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
      // WebP's decoder averages the pixels.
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
  @Timeout(60)
  void searchesOnlyTheLastXmpOfATiff() throws Exception {
    ByteBuffer tiff = tiffWith("l.tif", 65_000, 700, 1, 1 << 20);
    tiff.put(file("l.tif").length, "tiff:Orientation>6".getBytes(StandardCharsets.US_ASCII));

    assertThat(EncodedImage.parse(tiff).orientation().value()).isEqualTo(6);
  }

  @Test
  void refusesATiffWhoseJpegTablesWouldBeCopiedForLong() throws Exception {
    ByteBuffer tiff = tiffWith("jpeg.tif", 1, 347, 7, 1 << 20);
    for (int at = tiff.getInt(4) + 2; at < tiff.limit(); at += 12) {
      // The image gets 1,000 strips of one row.
      if (tiff.getShort(at) == 257 || tiff.getShort(at) == 278) {
        tiff.putInt(at + 8, tiff.getShort(at) == 257 ? 1_000 : 1);
      }
    }

    assertThatThrownBy(() -> EncodedImage.parse(tiff)).hasMessageContaining("JPEG tables of");
  }

  /** Appends zeros, and a directory with further entries that all name them. */
  private static ByteBuffer tiffWith(String name, int entries, int tag, int type, int zeros)
      throws IOException {
    ByteBuffer old = ByteBuffer.wrap(file(name)).order(ByteOrder.LITTLE_ENDIAN);
    int count = old.getShort(old.getInt(4));
    int directoryAt = old.limit() + zeros;
    ByteBuffer tiff = ByteBuffer.allocate(directoryAt + 2 + 12 * (count + entries));
    tiff.order(old.order()).put(old.array()).putInt(4, directoryAt).position(directoryAt);
    tiff.putShort((short) (count + entries)).put(old.slice(old.getInt(4) + 2, 12 * count));
    for (int i = 0; i < entries; i++) {
      tiff.putShort((short) tag).putShort((short) type).putInt(zeros).putInt(old.limit());
    }
    return tiff.flip();
  }

  @Test
  void padsTheChunkOfAWebpToAnEvenSize() throws Exception {
    // "RIFF", 18 bytes, "WEBP", and a chunk "VP8L" of 5 bytes with its padding.
    ByteBuffer webp =
        ByteBuffer.wrap(
            HexFormat.of().parseHex("5249464612000000574542505650384c050000002f0000000000"));

    assertThat(EncodedImage.parse(webp).stripped()).isEqualTo(webp);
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
