// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

/**
 * Thrown if stored data has a newer format than this release supports. Callers must leave the data
 * unchanged, so that the newer release can still read it.
 */
public final class NewerFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private NewerFormatException(String message) {
    super(message);
  }

  /** Throws if a format that was found is higher than the highest that this release reads. */
  public static void refuseAbove(long highest, long found) {
    if (found > highest) {
      throw new NewerFormatException(
          "it has format %d, and this release of Rhizome reads formats up to %d; run the newer release that wrote it"
              .formatted(found, highest));
    }
  }
}
