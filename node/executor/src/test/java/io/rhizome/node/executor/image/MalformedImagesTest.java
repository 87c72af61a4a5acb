// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that malformed images cause only {@link ImageException}. */
class MalformedImagesTest {
  private static final int SIDE = 50_000;

  @Test
  void refusesAPngBombByItsHeaderNamingTheLimit() {
    byte[] bomb = Images.png(Images.ihdr(SIDE, SIDE, 8, 2), Images.idat(1 << 20), Images.iend());

    refuses(bomb, "image 0", "50000 by 50000 pixels", "7500000000", "268435456", "smaller");
    refuses(
        Images.png(Images.ihdr(-1, -1, 16, 6), Images.idat(1), Images.iend()),
        "4294967295 by 4294967295 pixels",
        "65535 per side");
    refuses(Images.png(Images.ihdr(0, 5, 8, 0), Images.idat(1), Images.iend()), "0 by 5", "empty");
  }

  @Test
  void refusesAJpegBombByItsHeader() throws Exception {
    byte[] bomb = Images.file("rgb.jpg");
    int frame = indexOf(bomb, 0xff, 0xc0);
    Arrays.fill(bomb, frame + 5, frame + 9, (byte) 0xff);

    refuses(bomb, "65535 by 65535 pixels", "268435456");
  }

  @Test
  void rejectsAJpegWithTooManyScans() throws Exception {
    byte[] good = Images.file("progressive.jpg");
    int scan = indexOf(good, 0xff, 0xda);
    ByteArrayOutputStream bomb = new ByteArrayOutputStream();
    bomb.write(good, 0, scan);
    for (int i = 0; i < 101; i++) {
      bomb.write(good, scan, good.length - 2 - scan);
    }
    bomb.write(good, good.length - 2, 2);

    refuses(bomb.toByteArray(), "more than 100 scans");
  }

  @ParameterizedTest
  @ValueSource(strings = {"interlaced.png", "palette4.png", "progressive.jpg", "gray.jpg"})
  void refusesEveryFileThatEndsEarly(String name) throws Exception {
    byte[] good = Images.file(name);
    // A PNG has all its pixels without its last chunk.
    int needed = good.length - (name.endsWith(".png") ? Images.iend().length : 0);

    for (int length = 0; length < needed; length++) {
      refuses(Arrays.copyOf(good, length), "image 0");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"interlaced.png", "palette.png", "progressive.jpg", "rgb.jpg"})
  @Tag("slow")
  void anyDamagedByteIsRefusedOrHarmless(String name) throws Exception {
    byte[] good = Images.file(name);
    int refused = 0;
    for (int i = 0; i < good.length; i++) {
      for (int flipped : new int[] {1, 0x80, 0xff}) {
        byte[] bad = good.clone();
        bad[i] ^= (byte) flipped;
        refused += decodes(bad) ? 0 : 1;
      }
    }

    assertThat(refused).isGreaterThan(100);
  }

  private static boolean decodes(byte[] image) {
    try {
      assertThat(Images.decode(image, "rgb", 4, 4)).doesNotContain(Float.NaN);
      return true;
    } catch (ImageException e) {
      assertThat(e).hasMessageStartingWith("image 0: ");
      return false;
    }
  }

  @Test
  void refusesPngDataThatIsShortOrDoesNotInflateDespiteRightChecksums() {
    byte[] header = Images.ihdr(8, 8, 8, 0);
    assertThat(decodes(Images.png(header, Images.idat(72), Images.iend()))).isTrue();

    refuses(Images.png(header, Images.idat(60), Images.iend()), "damaged PNG");
    byte[] garbage = Images.chunk("IDAT", new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
    refuses(Images.png(header, garbage, Images.iend()), "damaged PNG");
    refuses(Images.png(header, Images.iend()), "no image data");
    refuses(Images.png(Images.ihdr(8, 8, 8, 3), Images.idat(72), Images.iend()), "no palette");
    refuses(Images.png(Images.ihdr(8, 8, 3, 0), Images.idat(72), Images.iend()), "colour type 0");
    refuses(Images.png(Images.ihdr(8, 8, 8, 5), Images.idat(72), Images.iend()), "colour type 5");
    byte[] unknown = Images.chunk("NEWS", new byte[1]);
    assertThat(decodes(Images.png(header, unknown, Images.idat(72), Images.iend()))).isTrue();
    unknown[8]++;
    refuses(Images.png(header, unknown, Images.idat(72), Images.iend()), "wrong checksum");
    refuses(Images.png(Images.idat(72), Images.iend()), "first chunk is not IHDR");
  }

  @Test
  void spareBytesInAJpegDoNotHideThatItLacksBlocks() throws Exception {
    byte[] good = Images.file("../formats/spare-in-scan.jpg");
    byte[] cut = Arrays.copyOf(good, good.length - 30);
    System.arraycopy(good, good.length - 2, cut, cut.length - 2, 2);

    assertThat(decodes(good)).isTrue();
    refuses(cut, "a damaged JPEG: a scan ends early");
  }

  @Test
  void rejectsUnsupportedImageFormatsWithARemedy() throws Exception {
    byte[] twoComponents = Images.file("rgb.jpg");
    twoComponents[indexOf(twoComponents, 0xff, 0xc0) + 9] = 2;
    refuses(twoComponents, "2 components", "convert it to RGB");
    refuses(
        "....ftypheic".getBytes(StandardCharsets.US_ASCII), "a HEIC image; send it as PNG or JPEG");
    refuses("RIFF....WAVEfmt ".getBytes(StandardCharsets.US_ASCII), "neither PNG nor JPEG");
    byte[] arithmetic = Images.file("gray.jpg");
    arithmetic[indexOf(arithmetic, 0xff, 0xc0) + 1] = (byte) 0xc9;
    refuses(arithmetic, "arithmetic-coded", "convert it");
    byte[] twelveBits = Images.file("gray.jpg");
    twelveBits[indexOf(twelveBits, 0xff, 0xc0) + 4] = 12;
    refuses(twelveBits, "12 bits", "convert it to 8");
  }

  @Test
  void stripsMetadataAndTrailingBytesBeforeDecoding() throws Exception {
    byte[] text = Images.chunk("zTXt", new byte[100]);
    byte[] alpha = Images.chunk("tRNS", new byte[2]);
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    png.writeBytes(
        Images.png(Images.ihdr(8, 8, 8, 0), text, alpha, Images.idat(72), text, Images.iend()));
    png.writeBytes(new byte[] {1, 2, 3});
    ByteBuffer essence = EncodedImage.parse(ByteBuffer.wrap(png.toByteArray())).stripped();
    assertThat(Images.chunks(essence)).containsExactly("IHDR", "IDAT", "IEND");

    byte[] jpeg = Images.file("turned.jpg");
    assertThat(indexOf(jpeg, 0xff, 0xe1)).isPositive();
    ByteBuffer kept = EncodedImage.parse(ByteBuffer.wrap(jpeg)).stripped();
    byte[] bytes = Arrays.copyOf(kept.array(), kept.limit());
    for (int left : new int[] {0xe1, 0xe2, 0xfe}) {
      assertThat(indexOf(bytes, 0xff, left)).isEqualTo(-1);
    }
  }

  @Test
  void namesTheImageOfARequestThatIsWrong() throws Exception {
    byte[] good = Images.file("rgb.png");

    assertThatThrownBy(() -> Images.decode(List.of(good, good, new byte[9]), "rgb", 4, 4))
        .isInstanceOf(ImageException.class)
        .hasMessage("image 2: neither PNG nor JPEG nor WebP, GIF, BMP or TIFF");
  }

  @Test
  void limitsTheImagesOfARequest() {
    assertThatThrownBy(() -> Images.decode(Collections.nCopies(257, new byte[0]), "gray", 8, 8))
        .hasMessage("257 images; at most 256 per request are allowed");
  }

  private static void refuses(byte[] image, String... words) {
    assertThatThrownBy(() -> Images.decode(image, "rgb", 4, 4))
        .isInstanceOf(ImageException.class)
        .satisfies(e -> assertThat(e.getMessage()).contains(words));
  }

  private static int indexOf(byte[] bytes, int first, int second) {
    for (int i = 0; i + 1 < bytes.length; i++) {
      if ((bytes[i] & 0xff) == first && (bytes[i + 1] & 0xff) == second) {
        return i;
      }
    }
    return -1;
  }
}
