// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OrientationTest {
  /** The upright image is A B C over D E F; these are the rows that a camera saves. */
  @ParameterizedTest
  @CsvSource({
    "1, ABCDEF",
    "2, CBAFED",
    "3, FEDCBA",
    "4, DEFABC",
    "5, ADBECF",
    "6, CFBEAD",
    "7, FCEBDA",
    "8, DAEBFC"
  })
  void appliesTheOrientationTag(int value, String saved) throws Exception {
    assertThat(Images.decode(grayPng(value, saved), "gray", 2, 3))
        .containsExactly('A', 'B', 'C', 'D', 'E', 'F');
  }

  /** Returns a PNG file whose samples are the letters' codes. */
  private static byte[] grayPng(int value, String saved) {
    int width = new Orientation(value).swapsSides() ? 2 : 3;
    // Each row begins with a filter type of 0.
    byte[] rows = saved.replaceAll(".{" + width + "}", "\0$0").getBytes(StandardCharsets.US_ASCII);
    byte[] exif = {
      'M', 'M', 0, 42, 0, 0, 0, 8, 0, 1, 1, 0x12, 0, 3, 0, 0, 0, 1, 0, (byte) value, 0, 0
    };
    return Images.png(
        Images.ihdr(width, 6 / width, 8, 0),
        Images.chunk("eXIf", exif),
        Images.idat(rows),
        Images.iend());
  }

  @Test
  void readsTheTagInBothByteOrdersAndInPng() throws Exception {
    byte[] little = {'I', 'I', 42, 0, 8, 0, 0, 0, 1, 0, 0x12, 1, 3, 0, 1, 0, 0, 0, 8, 0, 0, 0};
    byte[] big = {'M', 'M', 0, 42, 0, 0, 0, 8, 0, 1, 1, 0x12, 0, 3, 0, 0, 0, 1, 0, 8, 0, 0};
    for (byte[] exif : new byte[][] {little, big}) {
      assertThat(ofExif(ByteBuffer.wrap(exif)).value()).isEqualTo(8);
      byte[] png =
          Images.png(
              Images.ihdr(8, 8, 8, 0), Images.chunk("eXIf", exif), Images.idat(72), Images.iend());
      assertThat(EncodedImage.parse(ByteBuffer.wrap(png)).orientation().value()).isEqualTo(8);
      for (int length = 0; length < exif.length - 2; length++) {
        ByteBuffer cut = ByteBuffer.wrap(Arrays.copyOf(exif, length));
        assertThat(ofExif(cut)).isEqualTo(Orientation.UPRIGHT);
      }
    }
    big[4] = (byte) 0xff;
    assertThat(ofExif(ByteBuffer.wrap(big))).isEqualTo(Orientation.UPRIGHT);
  }

  private static Orientation ofExif(ByteBuffer exif) {
    return new Orientation.Tags().addExif(exif).orientation();
  }
}
