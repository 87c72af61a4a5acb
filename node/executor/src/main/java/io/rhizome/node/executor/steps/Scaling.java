// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.image.ImageSize;
import io.rhizome.node.executor.image.Resampling;
import io.rhizome.node.executor.image.Resampling.Filter;
import java.awt.Rectangle;
import org.jspecify.annotations.Nullable;

/**
 * The resize and crop settings of an image input.
 *
 * @param height the scaled height; 0 to keep the aspect ratio
 * @param width the scaled width; 0 to keep the aspect ratio
 * @param shortest the length of the shorter side if the aspect ratio is kept
 * @param longest the limit for the longer side in that case; 0 for none
 * @param crop the size of the centre crop; null for none
 * @param letterbox the frame that the image is fitted into, of that height and width; null for none
 */
record Scaling(
    int height,
    int width,
    int shortest,
    int longest,
    Filter filter,
    @Nullable ImageSize crop,
    @Nullable Letterbox letterbox) {
  private static final int MAX_SIDE = 1_024;
  private static final int MAX_LONGEST = 2_048;

  /** Reads {@code resize(HEIGHT,WIDTH[,FILTER])} or {@code resize(SHORTEST[,FILTER])}. */
  static Scaling resize(StepArguments arguments) {
    int sides = sides(arguments);
    if (sides == 1) {
      int shortest = arguments.integer(0, "shortest", 1, MAX_SIDE);
      return new Scaling(0, 0, shortest, 0, filter(arguments, 1), null, null);
    }
    int height = arguments.integer(0, "height", 1, MAX_SIDE);
    int width = arguments.integer(1, "width", 1, MAX_SIDE);
    return new Scaling(height, width, 0, 0, filter(arguments, 2), null, null);
  }

  /** Reads {@code fit(SHORTEST,LONGEST[,FILTER])}. */
  static Scaling fit(StepArguments arguments) {
    int shortest = arguments.integer(0, "shortest", 1, MAX_SIDE);
    int longest = arguments.integer(1, "longest", shortest, MAX_LONGEST);
    return new Scaling(0, 0, shortest, longest, filter(arguments, 2), null, null);
  }

  static Scaling of(Letterbox box) {
    return new Scaling(box.height(), box.width(), 0, 0, Filter.BILINEAR, null, box);
  }

  /** The number of sides before the filter. */
  private static int sides(StepArguments arguments) {
    return arguments.count() > 1 && arguments.isNumber(1) ? 2 : 1;
  }

  private static Filter filter(StepArguments arguments, int at) {
    if (arguments.count() == at) {
      return Filter.BILINEAR;
    }
    arguments.requireCount(at + 1);
    return arguments.oneOf(at, "filter", Filter.NAMES).equals("bicubic")
        ? Filter.BICUBIC
        : Filter.BILINEAR;
  }

  /** Adds {@code crop(HEIGHT,WIDTH)}. */
  Scaling crop(StepArguments arguments) {
    arguments.requireCount(2);
    if (longest > 0) {
      throw arguments.invalidField("step", "to come after resize", "after fit");
    }
    int rows = arguments.integer(0, "height", 1, Math.max(shortest, height));
    int columns = arguments.integer(1, "width", 1, Math.max(shortest, width));
    return new Scaling(
        height, width, shortest, longest, filter, new ImageSize(rows, columns), null);
  }

  /** Returns whether all images end up with the same size. */
  boolean isFixed() {
    return letterbox == null ? height > 0 || crop != null : letterbox.stride() == 0;
  }

  /** The size that an image is scaled to. */
  ImageSize scaled(ImageSize image, ImageLibrary library) {
    if (letterbox != null) {
      return letterbox.scaled(image);
    }
    if (height > 0) {
      return new ImageSize(height, width);
    }
    if (longest > 0) {
      return library.fit(image, shortest, longest);
    }
    int shorter = Math.min(image.height(), image.width());
    int longer = Math.max(image.height(), image.width());
    return image.withSides(shortest, shortest * longer / shorter);
  }

  /** Returns the scaled size of an image, and the part of it that the crop keeps. */
  Resampling.Target target(ImageSize image, ImageLibrary library) {
    ImageSize scaled = scaled(image, library);
    ImageSize kept = crop == null ? scaled : crop;
    int left = library.cropOffset(scaled.width() - kept.width());
    int top = library.cropOffset(scaled.height() - kept.height());
    return new Resampling.Target(
        scaled, new Rectangle(left, top, kept.width(), kept.height()), filter);
  }

  /** Returns the size of a scaled image after cropping or padding. */
  ImageSize croppedSize(ImageSize scaled) {
    if (letterbox != null) {
      return letterbox.frame(scaled);
    }
    return crop == null ? scaled : crop;
  }

  /** Returns the largest possible size after scaling and cropping. */
  ImageSize maxSize() {
    if (crop != null) {
      return crop;
    }
    return height > 0 ? new ImageSize(height, width) : new ImageSize(shortest, longest);
  }
}
