// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.node.executor.FfmpegTest;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Letterbox;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.awt.Rectangle;
import java.awt.image.Raster;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Decodes the files of make_photos.py, and compares them with a small PNG of the same picture. */
@Tag("slow")
class PhotosTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "-lossless", "-alpha", "-animated", "-turned"})
  void decodesWebp(String variant) throws Exception {
    assertShowsThePhoto("photo" + variant + ".webp");
  }

  @Test
  void decodesALargeLossyWebpInStrips() throws Exception {
    assertShowsThePhoto("photo-2mp.webp");
    Images.assertSameInStrips(parse(photo("photo-2mp.webp")), 1 << 20);
  }

  @Test
  void decodesALargeLosslessWebpWithFfmpeg() throws Exception {
    assumeTrue(FfmpegTest.isInstalled(), "ffmpeg is not installed");
    assertShowsThePhoto("photo-2mp-lossless.webp");
    Images.assertSameInStrips(parse(photo("photo-2mp-lossless.webp")), 4 << 20);
  }

  @Test
  void aRequestMayHaveMorePixelsThanOneImage() throws Exception {
    byte[] png =
        Images.png(Images.ihdr(6_000, 6_000, 1, 0), Images.idat(751 * 6_000), Images.iend());

    assertThat(Images.decode(Collections.nCopies(8, png), "gray", 1, 1)).hasSize(8);
  }

  @Test
  void cropsAnImageThatIsFarTallerThanWide() throws Exception {
    byte[] rows = new byte[3 * 60_000];
    for (int y = 29_000; y < 31_000; y++) {
      rows[3 * y + 1] = rows[3 * y + 2] = 77;
    }
    byte[] png = Images.png(Images.ihdr(2, 60_000, 8, 0), Images.idat(rows), Images.iend());
    Preprocess steps =
        Preprocess.compile(
            ProcessingStep.parseAll("decode(gray) resize(256) crop(224,224)"),
            TensorSpec.parse("x:FP32[-1,1,224,224]"));

    try (var images = steps.decode(List.of(ByteBuffer.wrap(png)), new ImageMemory(1 << 20))) {
      float[] samples = new float[224 * 224];
      images.elements().asFloatBuffer().get(samples);
      assertThat(samples).containsOnly(77);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"photo-48mp.jpg", "photo-48mp-progressive.jpg"})
  void decodesAPhotoOf48MillionPixels(String name) throws Exception {
    assertShowsThePhoto(name);
  }

  @Test
  void decodesALargePng() throws Exception {
    byte[] png =
        Images.png(Images.ihdr(8_000, 6_001, 1, 0), Images.idat(1_001 * 6_001), Images.iend());

    assertThat(Images.decode(png, "gray", 2, 2)).containsOnly(0);
  }

  @Test
  void aPhotoGivesTheSameTensorIfMemoryIsShort() throws Exception {
    Preprocess steps = Preprocess.letterbox(new Letterbox(1_024, 1_024, 0), true);
    byte[] file = Arrays.copyOf(photo("photo-12mp.jpg"), 9_000_000);

    try (var images = steps.decode(List.of(ByteBuffer.wrap(file)), new ImageMemory(60 << 20));
        var atOnce = steps.decode(List.of(ByteBuffer.wrap(file)), new ImageMemory(128 << 20))) {
      assertThat(images.elements().mismatch(atOnce.elements())).isEqualTo(-1);
      assertThat(images.sizes()).containsExactly(new ImageSize(3_024, 4_032));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "detail-444.jpg",
        "detail-420.jpg",
        "detail-rgb.jpg",
        "detail-gray.jpg",
        "../references/cmyk-progressive.jpg",
        "../references/turned-7.jpg",
        "../references/turned-8.jpg"
      })
  void aRewrittenProgressiveJpegHasTheSamePixels(String name) throws Exception {
    EncodedImage image = parse(photo(name));

    EncodedImage rewritten = parse(new ProgressiveJpeg(image).readAllBytes());

    assertThat(image.coding()).isEqualTo(EncodedImage.Coding.PROGRESSIVE_JPEG);
    assertThat(rewritten.coding()).isEqualTo(EncodedImage.Coding.JPEG);
    assertThat(samplesOf(rewritten, image.bounds())).isEqualTo(samplesOf(image, image.bounds()));
  }

  @Test
  void aLargeProgressiveJpegHasThePixelsOfItsSequentialTwin() throws Exception {
    EncodedImage image = parse(photo("photo-48mp-progressive.jpg"));
    Rectangle rows = new Rectangle(0, 1_001, 8_064, 20);

    assertThat(samplesOf(image, rows)).isEqualTo(samplesOf(parse(photo("photo-48mp.jpg")), rows));
    assertThat(StripPixels.nativeBytes(image, 4 << 20)).isZero();
    assertThat(StreamedJpeg.workingBytes(image)).isLessThan(8 << 20);
  }

  @Test
  void refusesALargeProgressiveJpegWithoutItsLastScans() throws Exception {
    byte[] file = photo("photo-48mp-progressive.jpg");
    file[new String(file, StandardCharsets.ISO_8859_1).lastIndexOf("\377\332") + 1] = (byte) 0xd9;

    assertThatThrownBy(() -> parse(file)).hasMessageContaining("without its last scans");
  }

  @Test
  void countsTheCoefficientsOfASmallProgressiveJpegOutsideTheHeap() throws Exception {
    assertThat(StripPixels.nativeBytes(parse(photo("detail-444.jpg")), 1 << 10))
        .isEqualTo(200 * 148 * 3 * Short.BYTES);
  }

  private static int[] samplesOf(EncodedImage image, Rectangle region) throws Exception {
    Raster raster = RasterPixels.read(image, region, 1, () -> {}).raster();
    return raster.getPixels(0, 0, region.width, region.height, (int[]) null);
  }

  @ParameterizedTest
  @ValueSource(strings = {"detail-420.jpg", "photo.webp", "photo-lossless.webp"})
  void decodesOrRefusesADamagedFile(String name) throws Exception {
    Random random = new Random(1);
    int refused = 0;
    for (int i = 0; i < 100; i++) {
      byte[] file = photo(name);
      file[random.nextInt(i % 2 == 0 ? 40 : 400)] = (byte) random.nextInt();
      try {
        assertThat(RasterPixels.decode(parse(file), 4, true).width()).isPositive();
      } catch (ImageException e) {
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }

  @Test
  void refusesALosslessWebpWhoseCodeTablesWouldFillTheHeap() {
    // Bits in the order of the stream. One pixel, no transforms, and an image of code groups.
    String trivial = "1000";
    String only255 = "101" + "11111111";
    String bits =
        "11110100"
            + "0".repeat(32)
            + "00"
            + "1000"
            + "0"
            + only255
            + only255
            + trivial.repeat(3 + 5 * 65_536);
    byte[] data = new BigInteger("1" + new StringBuilder(bits).reverse(), 2).toByteArray();
    ByteBuffer file = ByteBuffer.allocate(20 + data.length).order(ByteOrder.LITTLE_ENDIAN);
    file.put("RIFF....WEBPVP8L".getBytes(StandardCharsets.US_ASCII)).putInt(data.length);
    file.putInt(4, 12 + data.length);
    for (int i = data.length - 1; i >= 0; i--) {
      file.put(data[i]);
    }

    assertThatThrownBy(() -> Images.decode(file.array(), "rgb", 1, 1))
        .hasMessageContaining("code tables are too large");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ff00", "ffff00", "ff02"})
  void refusesAJpegWithSegmentsInsideAnUnknownOne(String marker) throws Exception {
    byte[] photo = photo("detail-420.jpg");
    String hidden = marker + "000f" + "ffc2000b08ffffffff01011100";
    byte[] file =
        HexFormat.of().parseHex("ffd8" + hidden + HexFormat.of().formatHex(photo, 2, photo.length));

    assertThatThrownBy(() -> parse(file)).hasMessageContaining("65535 by 65535 pixels");
  }

  @Test
  void refusesALargeJpegWhoseOnlyScanLacksColours() {
    String frame = "ffc0001108" + "1f40" + "1f40" + "03011100021100031100";
    byte[] file = HexFormat.of().parseHex("ffd8" + frame + "ffda0008010100003f00" + "00ffd9");

    assertThatThrownBy(() -> parse(file)).hasMessageContaining("a scan for each colour");
  }

  @Test
  void namesAFormatThatItDoesNotDecode() {
    assertThatThrownBy(() -> parse("....ftypavif".getBytes(StandardCharsets.US_ASCII)))
        .hasMessageStartingWith("an AVIF image");
  }

  private static byte[] photo(String name) throws Exception {
    return Images.file("../photos/" + name);
  }

  private static EncodedImage parse(byte[] file) throws ImageException {
    return EncodedImage.parse(ByteBuffer.wrap(file));
  }

  private static void assertShowsThePhoto(String name) throws Exception {
    float[] expected = Images.decode(photo("photo.png"), "rgb", 24, 32);
    float[] actual = Images.decode(photo(name), "rgb", 24, 32);
    double error =
        IntStream.range(0, actual.length).mapToDouble(i -> Math.abs(actual[i] - expected[i])).sum();
    assertThat(error / actual.length).isLessThan(name.endsWith(".webp") ? 2.5 : 1.5);
  }
}
