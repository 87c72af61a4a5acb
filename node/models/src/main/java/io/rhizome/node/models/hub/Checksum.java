// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A file's SHA-256 or, for small repository files, its Git blob id (SHA-1 of size and content).
 *
 * @param git whether the value is a Git blob id
 * @param hex lower-case hexadecimal
 */
public record Checksum(boolean git, String hex) {
  private static final Pattern SHA_256 = Pattern.compile("[0-9a-f]{64}");

  /** Parses a SHA-256; throws {@link IllegalArgumentException} if it is malformed. */
  public static Checksum sha256(String hex) {
    String lower = hex.toLowerCase(java.util.Locale.ROOT);
    if (!SHA_256.matcher(lower).matches()) {
      throw new IllegalArgumentException("a SHA-256 has 64 hexadecimal digits, got '" + hex + "'");
    }
    return new Checksum(false, lower);
  }

  /** Compares a file with the checksum; reads the file. */
  public boolean matches(Path file) throws IOException {
    MessageDigest digest = digest();
    if (git) {
      digest.update(("blob " + Files.size(file) + "\0").getBytes(StandardCharsets.US_ASCII));
    }
    try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return HexFormat.of().formatHex(digest.digest()).equals(hex);
  }

  private MessageDigest digest() {
    try {
      return MessageDigest.getInstance(git ? "SHA-1" : "SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1 and SHA-256", e);
    }
  }
}
