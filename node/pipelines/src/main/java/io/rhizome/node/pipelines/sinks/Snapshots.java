// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.image.JpegEncoder;
import io.rhizome.node.executor.image.UprightImage;
import io.rhizome.node.executor.image.YuvImage;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import javax.imageio.ImageIO;
import javax.imageio.stream.MemoryCacheImageInputStream;

/** Makes the smaller forms of a snapshot, largest first. The last one has no image. Blocks. */
final class Snapshots {
  private static final int HALVINGS = 3;
  private static final byte[] NO_IMAGE = {};

  /** The snapshot is a result's last field, in all releases. */
  private static final String FIELD = ",\"snapshot\":\"";

  private static final String END = "\"}";

  private Snapshots() {}

  static List<byte[]> smallerImages(byte[] image) {
    List<byte[]> forms = new ArrayList<>();
    try {
      BufferedImage pixels = decode(image);
      for (int i = 0; i < HALVINGS; i++) {
        pixels = halve(pixels);
        forms.add(JpegEncoder.encode(pixels, YuvImage.JPEG_QUALITY));
      }
    } catch (ImageException | IOException damaged) {
      return List.of(NO_IMAGE);
    }
    forms.add(NO_IMAGE);
    return Collections.unmodifiableList(forms);
  }

  /**
   * A sensor's image may have any format, orientation and size. Its whole box is a bounded JPEG.
   */
  private static BufferedImage decode(byte[] image) throws ImageException, IOException {
    byte[] jpeg =
        UprightImage.decode(ByteBuffer.wrap(image))
            .crop(0, 0, Integer.MAX_VALUE, Integer.MAX_VALUE);
    return ImageIO.read(new MemoryCacheImageInputStream(new ByteArrayInputStream(jpeg)));
  }

  /** Sets the pixels itself, because Java's drawing needs libraries that a server may lack. */
  private static BufferedImage halve(BufferedImage image) {
    BufferedImage half =
        new BufferedImage(
            (image.getWidth() + 1) / 2, (image.getHeight() + 1) / 2, BufferedImage.TYPE_INT_RGB);
    for (int top = 0; top < image.getHeight(); top += 2) {
      int bottom = Math.min(top + 1, image.getHeight() - 1);
      for (int left = 0; left < image.getWidth(); left += 2) {
        int right = Math.min(left + 1, image.getWidth() - 1);
        int upper = mean(image.getRGB(left, top), image.getRGB(right, top));
        int lower = mean(image.getRGB(left, bottom), image.getRGB(right, bottom));
        half.setRGB(left / 2, top / 2, mean(upper, lower));
      }
    }
    return half;
  }

  /** Averages two colours. The mask keeps each channel's lowest bit out of its neighbour. */
  private static int mean(int rgb, int other) {
    return (rgb & other) + (((rgb ^ other) & 0xfefefe) >> 1);
  }

  /** Leaves the bytes of all other fields as they are. A result without a snapshot has no forms. */
  static List<byte[]> smallerResults(byte[] result) {
    // Latin-1 turns any bytes into a text and back.
    String text = new String(result, ISO_8859_1);
    int field = text.lastIndexOf(FIELD);
    int start = field + FIELD.length();
    int end = text.length() - END.length();
    if (field < 0 || text.indexOf('"', start) != end) {
      return List.of();
    }
    String others = text.substring(0, field);
    return smallerImages(Base64.getDecoder().decode(text.substring(start, end))).stream()
        .map(image -> (others + lastFields(image)).getBytes(ISO_8859_1))
        .toList();
  }

  private static String lastFields(byte[] image) {
    return image.length == 0
        ? ",\"snapshotFit\":\"omitted\"}"
        : ",\"snapshotFit\":\"reduced\"" + FIELD + Base64.getEncoder().encodeToString(image) + END;
  }
}
