// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.text.Excerpt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The rate of a link, written {@code 256kbit}, {@code 10Mbit/s} or {@code 1Gbps}. */
public record Bandwidth(long bitsPerSecond) {
  private static final Pattern FORM =
      Pattern.compile("(\\d{1,6}(?:\\.\\d{1,9})?) ?([kKmMgG])(?:bit(?:/s)?|bps)");

  public Bandwidth {
    SetupFields.require(bitsPerSecond >= 1000, "a bandwidth must be at least 1kbit");
  }

  static Bandwidth parse(String text) {
    Matcher form = FORM.matcher(text.strip());
    SetupFields.require(
        form.matches(),
        Excerpt.of(text) + " is not a bandwidth; write for example 256kbit, 10Mbit or 1Gbit");
    return new Bandwidth(
        Math.round(
            Double.parseDouble(form.group(1))
                * StrictMath.pow(1000, DataSize.power(form.group(2)))));
  }
}
