// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.text.ConfigException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.generators.HKDFBytesGenerator;
import org.bouncycastle.crypto.params.HKDFParameters;

/**
 * An operator's key on paper. The mesh enrolls the public half, and no file has the code.
 * Immutable.
 *
 * <p>A code has 30 characters of Crockford's base 32. The first 26 are random, which gives 130
 * bits, as strong as the P-256 key that HKDF derives from them. The last four are a check, which
 * misses one typing error in a million. Codes are kept for years, so none of this may change.
 */
public final class RecoveryCode {
  /** The name of the operator that a code stands for. */
  public static final String OPERATOR = "recovery-code";

  private static final String ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  private static final int RANDOM_CHARACTERS = 26;
  private static final int CHECK_CHARACTERS = 4;
  private static final int LENGTH = RANDOM_CHARACTERS + CHECK_CHARACTERS;

  private final String secret;

  private RecoveryCode(String secret) {
    this.secret = secret;
  }

  /** Makes a new code. */
  public static RecoveryCode create() {
    byte[] random = new byte[RANDOM_CHARACTERS];
    new SecureRandom().nextBytes(random);
    return new RecoveryCode(characters(random));
  }

  /**
   * Reads a code as a person types it: in any case, with any spaces and dashes, with O for 0, and
   * with I or L for 1. An error never repeats the text, because most of it may be right.
   */
  public static RecoveryCode parse(String typed) {
    String text =
        typed
            .toUpperCase(Locale.ROOT)
            .replaceAll("[\\s\\p{Z}\\p{Pd}]", "")
            .replace('O', '0')
            .replaceAll("[IL]", "1");
    if (text.length() != LENGTH) {
      throw new ConfigException(
          "a recovery code has %d letters and digits, in six groups of five; this has %d"
              .formatted(LENGTH, text.length()));
    }
    for (int i = 0; i < LENGTH; i++) {
      if (ALPHABET.indexOf(text.charAt(i)) < 0) {
        throw new ConfigException(
            "character %d of the recovery code is wrong: a code has only digits, and letters other than U"
                .formatted(i + 1));
      }
    }
    RecoveryCode code = new RecoveryCode(text.substring(0, RANDOM_CHARACTERS));
    if (!text.endsWith(code.check())) {
      throw new ConfigException("the recovery code has a typing error; compare it with your copy");
    }
    return code;
  }

  /** Returns the code as it is written down. */
  public String text() {
    return (secret + check()).replaceAll("(.{5})(?!$)", "$1-");
  }

  /** Returns the lines that give a new code to its owner. They belong in no log. */
  public List<String> lines() {
    return List.of(
        "recovery code: " + text(),
        "  write it down: it is stored nowhere, and gives full control of the mesh if this machine is lost");
  }

  /** Returns the operator's key. */
  public Identity key() {
    return Identity.derive(expand("key", Identity.SEED_BYTES));
  }

  /** Returns the entry that enrolls the key. */
  public Roster.Entry operator() {
    return Roster.Entry.of(OPERATOR, key(), new TreeMap<>());
  }

  private String check() {
    return characters(expand("check", CHECK_CHARACTERS));
  }

  private byte[] expand(String purpose, int bytes) {
    HKDFBytesGenerator hkdf = new HKDFBytesGenerator(new SHA256Digest());
    hkdf.init(new HKDFParameters(ascii(secret), ascii("rhizome-recovery-v1"), ascii(purpose)));
    byte[] output = new byte[bytes];
    hkdf.generateBytes(output, 0, bytes);
    return output;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Maps the low five bits of each byte to a character. */
  private static String characters(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte each : bytes) {
      text.append(ALPHABET.charAt(Math.floorMod(each, ALPHABET.length())));
    }
    return text.toString();
  }
}
