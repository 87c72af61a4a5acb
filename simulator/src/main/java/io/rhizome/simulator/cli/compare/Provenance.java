// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;

/**
 * The release and the SHA-256 digests of inputs, by which a result can be repeated. Not
 * thread-safe.
 */
public final class Provenance {
  /** Variants share their files, and a trace may be large. */
  private final Map<Path, String> digests = new LinkedHashMap<>();

  /** Returns the commit of this build. */
  public static String commit() {
    return buildProperty("commit");
  }

  /** Returns the version and the commit, as in {@code 0.5.0+85e504f}. */
  public static String release() {
    return buildProperty("version") + "+" + commit();
  }

  private static String buildProperty(String name) {
    Properties build = new Properties();
    try (InputStream in = Provenance.class.getResourceAsStream("/rhizome-build.properties")) {
      if (in != null) {
        build.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return build.getProperty(name, "unknown");
  }

  /** Returns the digest of a text in UTF-8. */
  public static String digestText(String text) {
    return HexFormat.of().formatHex(sha256().digest(text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Adds the digest of a file under its path. Does nothing for the name of something built in. */
  void addFile(Map<String, String> inputs, Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return;
    }
    String known = digests.get(file);
    if (known == null) {
      MessageDigest digest = sha256();
      Files.copy(file, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      known = HexFormat.of().formatHex(digest.digest());
      digests.put(file, known);
    }
    inputs.put(file.toString(), known);
  }

  /** Returns the inputs as {@code NAME=DIGEST}, separated by semicolons. */
  static String format(Map<String, String> inputs) {
    return inputs.entrySet().stream()
        .map(input -> input.getKey() + "=" + input.getValue())
        .collect(Collectors.joining("; "));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
