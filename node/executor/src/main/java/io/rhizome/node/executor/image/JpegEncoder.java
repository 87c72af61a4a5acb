// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import javax.imageio.IIOImage;
import javax.imageio.ImageIO;
import javax.imageio.ImageWriteParam;
import javax.imageio.ImageWriter;
import javax.imageio.stream.MemoryCacheImageOutputStream;

/** Writes images that a model is to see as JPEG files. */
public final class JpegEncoder {
  private static final float JPEG_QUALITY = 0.9f;

  private JpegEncoder() {}

  /** Encodes an image without transparency. Blocks. */
  public static byte[] encode(BufferedImage image) throws IOException {
    return encode(image, JPEG_QUALITY);
  }

  /** Does the same at a quality of 0 to 1. */
  public static byte[] encode(BufferedImage image, float quality) throws IOException {
    ImageWriter writer = ImageIO.getImageWritersByFormatName("jpeg").next();
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (MemoryCacheImageOutputStream out = new MemoryCacheImageOutputStream(file)) {
      ImageWriteParam settings = writer.getDefaultWriteParam();
      settings.setCompressionMode(ImageWriteParam.MODE_EXPLICIT);
      settings.setCompressionQuality(quality);
      writer.setOutput(out);
      writer.write(null, new IIOImage(image, null, null), settings);
    } finally {
      writer.dispose();
    }
    return file.toByteArray();
  }
}
