// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.steps.Resampling.Filter;
import org.jspecify.annotations.Nullable;

/**
 * The size that images are scaled to, and the part of them that a model sees.
 *
 * @param height the scaled image's height; 0 if the image decides
 * @param width the scaled image's width; 0 if the image decides
 * @param shortest the shortest side, where the image decides
 * @param longest the most that the longest side may have then; 0 for any length
 * @param crop the part in the middle that is kept; null for all
 */
record Scaling(
    int height, int width, int shortest, int longest, Filter filter, @Nullable ImageSize crop) {
  private static final int MAX_SIDE = 1_024;
  private static final int MAX_LONGEST = 2_048;

  /** Reads {@code resize(HEIGHT,WIDTH[,FILTER])} or {@code resize(SHORTEST[,FILTER])}. */
  static Scaling resize(StepArguments arguments) {
    int sides = sides(arguments);
    if (sides == 1) {
      int shortest = arguments.whole(0, "shortest", 1, MAX_SIDE);
      return new Scaling(0, 0, shortest, 0, filter(arguments, 1), null);
    }
    int height = arguments.whole(0, "height", 1, MAX_SIDE);
    int width = arguments.whole(1, "width", 1, MAX_SIDE);
    return new Scaling(height, width, 0, 0, filter(arguments, 2), null);
  }

  /** Reads {@code fit(SHORTEST,LONGEST[,FILTER])}. */
  static Scaling fit(StepArguments arguments) {
    int shortest = arguments.whole(0, "shortest", 1, MAX_SIDE);
    int longest = arguments.whole(1, "longest", shortest, MAX_LONGEST);
    return new Scaling(0, 0, shortest, longest, filter(arguments, 2), null);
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
      throw arguments.wrong("step", "to come after resize", "after fit");
    }
    int rows = arguments.whole(0, "height", 1, Math.max(shortest, height));
    int columns = arguments.whole(1, "width", 1, Math.max(shortest, width));
    return new Scaling(height, width, shortest, longest, filter, new ImageSize(rows, columns));
  }

  /** True if all images have one size in the end. */
  boolean isFixed() {
    return height > 0 || crop != null;
  }

  /** The size that an image is scaled to. */
  ImageSize scaled(ImageSize image) {
    if (height > 0) {
      return new ImageSize(height, width);
    }
    int shorter = Math.min(image.height(), image.width());
    int longer = Math.max(image.height(), image.width());
    int side = shortest;
    int other = (int) Math.min(Integer.MAX_VALUE, (long) side * longer / shorter);
    if (longest > 0 && other > longest) {
      side = Math.max(1, (int) Math.round((double) longest * shorter / longer));
      other = longest;
    }
    return image.height() < image.width() ? new ImageSize(side, other) : new ImageSize(other, side);
  }

  /** The size of what a model sees of an image that was scaled to that. */
  ImageSize seen(ImageSize scaled) {
    return crop == null ? scaled : crop;
  }

  /** The largest that a model may see. */
  ImageSize most() {
    if (crop != null) {
      return crop;
    }
    return height > 0 ? new ImageSize(height, width) : new ImageSize(shortest, longest);
  }
}
