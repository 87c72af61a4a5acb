// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.time.Duration;

/** Support for the {@code nightly} profile, which runs endurance tests at full length. */
final class Nightly {
  private static final boolean ON = Boolean.getBoolean("rhizome.nightly");

  private Nightly() {}

  /** A duration in nightly builds; zero in others, which test until the event was seen once. */
  static Duration only(Duration atNight) {
    return ON ? atNight : Duration.ZERO;
  }
}
