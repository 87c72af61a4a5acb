// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Detail;
import org.jspecify.annotations.Nullable;

/** An invalid or unsupported image. The message is meant for the client. */
public final class ImageException extends Exception {

  private static final long serialVersionUID = 1L;

  private final Detail detail;

  public ImageException(String message) {
    this(Detail.NONE, message, null);
  }

  ImageException(String message, Throwable cause) {
    this(Detail.NONE, message, cause);
  }

  private ImageException(Detail detail, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.detail = detail;
  }

  /** Creates the error for a file that is no image of any known format. */
  static ImageException noImage() {
    return new ImageException(
        Detail.NO_IMAGE, "neither PNG nor JPEG nor WebP, GIF, BMP or TIFF", null);
  }

  /**
   * Reports a failure of the node, such as a lack of memory, that keeps an image from being read.
   */
  public static ImageException of(InferenceException failure) {
    return new ImageException(failure.detail(), String.valueOf(failure.getMessage()), failure);
  }

  public Detail detail() {
    return detail;
  }

  /** Returns a copy whose message includes the image's index in the request. */
  public ImageException ofImage(int index) {
    return new ImageException(detail, "image " + index + ": " + getMessage(), this);
  }
}
