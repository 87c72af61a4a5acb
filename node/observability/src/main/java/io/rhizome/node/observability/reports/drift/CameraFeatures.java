// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

/**
 * The features of a pipeline's frames. Each camera has its own, so one more camera moves none.
 *
 * <p>A fixed scene hardly varies, so any change of the light is many standard deviations. These
 * features therefore count a change only if it is large by itself, as with a covered or blurred
 * lens.
 */
public final class CameraFeatures {
  private static final String PREFIX = "camera ";

  /** A cloud takes less than this share of the brightness, contrast or sharpness. */
  private static final double SMALL_SHARE = 0.5;

  /** The same for a difference of two colours, on a scale of 0 to 1. */
  private static final double SMALL_TINT = 0.15;

  /** Keeps the noise of a dark or blank scene from counting. */
  private static final double SMALL_VALUE = 0.004;

  /** The part of a name that fits into a feature's name, together with the longest trait. */
  private static final int MAX_CAMERA_CHARS = 64;

  private CameraFeatures() {}

  /** Names a feature, such as {@code camera door brightness}. */
  public static String name(String camera, String trait) {
    return PREFIX + camera.substring(Math.max(0, camera.length() - MAX_CAMERA_CHARS)) + " " + trait;
  }

  static boolean includes(String feature) {
    return feature.startsWith(PREFIX);
  }

  /**
   * Returns the largest change of a feature's mean that the weather explains; 0 for other features.
   */
  static double smallChange(String feature, double before, double now) {
    if (!includes(feature)) {
      return 0;
    }
    return feature.contains(" minus ")
        ? SMALL_TINT
        : Math.max(SMALL_VALUE, SMALL_SHARE * Math.max(before, now));
  }
}
