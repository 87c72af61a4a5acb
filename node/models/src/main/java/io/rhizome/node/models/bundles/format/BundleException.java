// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles.format;

/** Says why a bundle is refused, or cannot be written. The message is meant for the operator. */
public class BundleException extends Exception {
  private static final long serialVersionUID = 1L;

  public BundleException(String message) {
    super(message);
  }

  public BundleException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Reports bytes that differ from those that were written. */
  public static BundleException damaged(String how) {
    return new BundleException("the bundle is damaged: " + how + "; copy or write it again");
  }

  /** Reports a file that ends too early. */
  public static BundleException cut(long foundBytes, long wholeBytes) {
    return new BundleException(
        "the bundle is cut short: it has %d of %d bytes; copy it again"
            .formatted(foundBytes, wholeBytes));
  }
}
