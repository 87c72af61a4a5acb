// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;

class UprightImageTest {
  /** Returns a black image of 64 by 32 pixels whose lower right quarter is white. */
  private static UprightImage image() throws IOException, ImageException {
    BufferedImage image = new BufferedImage(64, 32, BufferedImage.TYPE_INT_RGB);
    for (int pixel = 0; pixel < 32 * 16; pixel++) {
      image.setRGB(32 + pixel % 32, 16 + pixel / 32, 0xffffff);
    }
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    ImageIO.write(image, "png", file);
    return UprightImage.decode(ByteBuffer.wrap(file.toByteArray()));
  }

  @Test
  void cutsOutTheBoxWithinTheImage() throws Exception {
    BufferedImage box = ImageIO.read(new ByteArrayInputStream(image().crop(32, 16, 500, 24)));

    assertThat(List.of(box.getWidth(), box.getHeight())).containsExactly(32, 8);
    assertThat(box.getRGB(0, 0) & 0xff).isGreaterThan(250);
  }

  @Test
  void anEmptyBoxOutsideTheImageHasOnePixel() throws Exception {
    BufferedImage box = ImageIO.read(new ByteArrayInputStream(image().crop(-9, 99, -9, 99)));

    assertThat(List.of(box.getWidth(), box.getHeight())).containsExactly(1, 1);
  }
}
