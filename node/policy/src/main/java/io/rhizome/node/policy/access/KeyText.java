// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.gossip.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An API key in the client's form, {@code rzk1.ID.SECRET}. Immutable.
 *
 * @param id the public identifier in policy, 16 base32 characters
 * @param secret 32 random bytes; policy stores only their SHA-256
 */
public record KeyText(String id, Bytes secret) {
  /** The prefix of every key. */
  public static final String PREFIX = "rzk1.";

  private static final String MARK = "rzk";
  private static final String BEARER = "Bearer ";
  private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyz234567";
  private static final int ID_CHARACTERS = 16;
  private static final int SECRET_BYTES = 32;
  private static final Pattern FORM =
      Pattern.compile("rzk1\\.([a-z2-7]{16})\\.([A-Za-z0-9_-]{43})");

  /** Generates a key. The random source must be cryptographically secure. */
  public static KeyText generate(RandomGenerator random) {
    StringBuilder id = new StringBuilder(ID_CHARACTERS);
    for (int i = 0; i < ID_CHARACTERS; i++) {
      id.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
    }
    byte[] secret = new byte[SECRET_BYTES];
    random.nextBytes(secret);
    return new KeyText(id.toString(), Bytes.of(secret));
  }

  /** Parses the output of {@link #text}; empty if malformed. */
  public static Optional<KeyText> parse(String text) {
    Matcher form = FORM.matcher(text);
    if (!form.matches()) {
      return Optional.empty();
    }
    // 43 characters encode two bits more than 32 bytes, which a strict decoder may reject.
    try {
      byte[] secret =
          Base64.getUrlDecoder().decode(form.group(2).getBytes(StandardCharsets.US_ASCII));
      return Optional.of(new KeyText(form.group(1), Bytes.of(secret)));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Extracts a possibly malformed key from request headers; null if there is none. Ignores
   * credentials of other schemes.
   *
   * @param authorization the {@code authorization} header
   * @param apiKey the {@code x-api-key} header
   */
  public static @Nullable String fromHeaders(
      @Nullable String authorization, @Nullable String apiKey) {
    if (authorization != null
        && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
        && authorization.startsWith(MARK, BEARER.length())) {
      return authorization.substring(BEARER.length());
    }
    return apiKey != null && apiKey.startsWith(MARK) ? apiKey : null;
  }

  /** Returns the full key, including the secret. */
  public String text() {
    String encoded = Base64.getUrlEncoder().withoutPadding().encodeToString(secret.toArray());
    return PREFIX + id + "." + encoded;
  }

  /** Omits the secret, so the result is safe to log. */
  @Override
  public String toString() {
    return PREFIX + id;
  }
}
