// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.image.ImageSize;

/**
 * Fits a whole image into a frame, keeps its aspect ratio, and centres it on gray.
 *
 * @param height the frame's height
 * @param width the frame's width
 * @param stride for a model that takes any size, the number that each side must be a multiple of;
 *     the frame then shrinks around the image. 0 for a fixed frame
 */
public record Letterbox(int height, int width, int stride) {
  /** The value of all samples around the image, as in the training of YOLO models. */
  static final int GRAY = 114;

  /** Returns the size of the image within the frame. */
  ImageSize scaled(ImageSize image) {
    double factor = Math.min((double) height / image.height(), (double) width / image.width());
    return new ImageSize(scale(image.height(), factor), scale(image.width(), factor));
  }

  private static int scale(int side, double factor) {
    return Math.max(1, (int) Math.rint(side * factor));
  }

  /** Returns the size of the frame around a scaled image. */
  ImageSize frame(ImageSize scaled) {
    return new ImageSize(pad(scaled.height(), height), pad(scaled.width(), width));
  }

  private int pad(int side, int most) {
    return stride == 0 ? most : side + (most - side) % stride;
  }

  /** Converts a horizontal position in the frame to a fraction of the image's width. */
  public double shareOfWidth(double x, ImageSize image) {
    return share(x, scaled(image).width(), width);
  }

  /** Converts a vertical position in the frame to a fraction of the image's height. */
  public double shareOfHeight(double y, ImageSize image) {
    return share(y, scaled(image).height(), height);
  }

  private double share(double position, int side, int most) {
    int margin = (pad(side, most) - side) / 2;
    return (position - margin) / side;
  }
}
