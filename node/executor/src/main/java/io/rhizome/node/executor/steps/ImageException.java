// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

/** An invalid or unsupported image. The message is meant for the client. */
public final class ImageException extends Exception {
  private static final long serialVersionUID = 1L;

  ImageException(String message) {
    super(message);
  }

  ImageException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns a copy whose message includes the image's index in the request. */
  ImageException ofImage(int index) {
    return new ImageException("image " + index + ": " + getMessage(), this);
  }
}
