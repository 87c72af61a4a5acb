// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.node.models.bundles.format.BundleException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts or decrypts one stream of a bundle with AES-256 in counter mode. Each key is used for
 * one stream, so the counter starts at zero. Signed digests protect the streams from changes. Not
 * thread-safe.
 */
final class BundleCipher {
  private static final int KEY_BYTES = 32;
  private static final int BLOCK_BYTES = 16;

  private final Cipher cipher;

  BundleCipher(byte[] key) throws BundleException {
    if (key.length != KEY_BYTES) {
      throw BundleException.damaged("a key has " + key.length + " bytes");
    }
    try {
      cipher = Cipher.getInstance("AES/CTR/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          new SecretKeySpec(key, "AES"),
          new IvParameterSpec(new byte[BLOCK_BYTES]));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES", e);
    }
  }

  static byte[] newKey() {
    try {
      KeyGenerator generator = KeyGenerator.getInstance("AES");
      generator.init(KEY_BYTES * Byte.SIZE);
      return generator.generateKey().getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES", e);
    }
  }

  /** Returns the context that binds an envelope to its purpose: a site, or a manifest's id. */
  static byte[] context(String mesh, String subject) {
    return String.join("\0", "rhizome-bundle-v1", mesh, subject).getBytes(StandardCharsets.UTF_8);
  }

  /** Consumes the next bytes of the stream, and returns as many. */
  byte[] apply(ByteBuffer bytes) {
    byte[] result = new byte[bytes.remaining()];
    try {
      cipher.update(bytes, ByteBuffer.wrap(result));
      return result;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("counter mode keeps the length", e);
    }
  }
}
