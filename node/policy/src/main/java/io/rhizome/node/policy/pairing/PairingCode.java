// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import io.rhizome.text.ConfigException;
import java.security.SecureRandom;
import java.util.Locale;

/**
 * A pairing code, such as {@code 7k3m-q9xd-2hvb}, in Crockford's base 32. Three characters are a
 * public id, seven are the secret, and two are a check. Immutable.
 *
 * <p>The check makes the whole number a multiple of a prime. It catches every wrong character and
 * every swap of two, so that a typo is not sent as the one guess.
 */
public final class PairingCode {
  private static final String ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";
  private static final int BITS_PER_CHARACTER = 5;
  private static final int CHARACTERS = 12;
  private static final int ID_CHARACTERS = 3;
  private static final int CHECK_BITS = 10;

  /** The largest prime that fits into the check. */
  private static final int PRIME = 1021;

  private final String characters;

  private PairingCode(String characters) {
    this.characters = characters;
  }

  static PairingCode generate() {
    long number =
        new SecureRandom().nextLong(1L << (CHARACTERS * BITS_PER_CHARACTER - CHECK_BITS))
            << CHECK_BITS;
    number += Math.floorMod(-number, PRIME);
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < CHARACTERS; i++, number >>= BITS_PER_CHARACTER) {
      text.append(ALPHABET.charAt((int) (number % ALPHABET.length())));
    }
    return new PairingCode(text.reverse().toString());
  }

  /** Returns whether a text is a code or a mistyped one, as far as its form tells. */
  public static boolean resembles(String text) {
    return normalize(text).matches("[0-9a-z]{10,14}");
  }

  /** Returns whether {@link #parse} accepts a text. */
  public static boolean isValid(String text) {
    String typed = normalize(text);
    if (!typed.matches("[" + ALPHABET + "]{" + CHARACTERS + "}")) {
      return false;
    }
    long number = 0;
    for (int i = 0; i < CHARACTERS; i++) {
      number = number << BITS_PER_CHARACTER | ALPHABET.indexOf(typed.charAt(i));
    }
    return number % PRIME == 0;
  }

  /** Reads a typed code. The {@link ConfigException} for a wrong one omits the secret text. */
  public static PairingCode parse(String text) {
    String typed = normalize(text);
    if (typed.length() != CHARACTERS) {
      throw new ConfigException(
          "the code has %d characters, but a pairing code has %d, as in xxxx-xxxx-xxxx; `rhizome pair` prints one"
              .formatted(typed.length(), CHARACTERS));
    }
    if (!isValid(typed)) {
      throw new ConfigException(
          "the code has a typo, and is not used up; compare it with the one shown, and type it again");
    }
    return new PairingCode(typed);
  }

  /** Ignores case, hyphens and spaces, and reads the letters that look like digits as those. */
  private static String normalize(String text) {
    return text.toLowerCase(Locale.ROOT)
        .replaceAll("[-\\s]", "")
        .replace('o', '0')
        .replaceAll("[il]", "1");
  }

  /** The public part, by which a machine finds the node that has the code. */
  String id() {
    return characters.substring(0, ID_CHARACTERS);
  }

  /** The whole code, as it is shown to the user. */
  String text() {
    return characters.replaceAll("(.{4})(?!$)", "$1-");
  }

  /** Omits the secret, so the result is safe to log. */
  @Override
  public String toString() {
    return id();
  }
}
