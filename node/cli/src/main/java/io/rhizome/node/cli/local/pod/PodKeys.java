// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.node.keys.Pem;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPrivateKeySpec;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Derives the node keys of a release from one secret. A pod that lost its volume thus gets the same
 * key, and is the same member. Immutable.
 */
final class PodKeys {
  private static final int MIN_SECRET_CHARACTERS = 32;

  /** The output is twice as long as a key, so reducing it to one adds no measurable bias. */
  private static final String MAC = "HmacSHA512";

  private final SecretKeySpec secret;

  private PodKeys(String secret) {
    this.secret = new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), MAC);
  }

  /** Reads the secret; throws {@link ConfigException} if it is too short. */
  static PodKeys read(Path file) throws IOException {
    String secret = TextFiles.read(file).strip();
    if (secret.length() < MIN_SECRET_CHARACTERS) {
      throw new ConfigException(
          "%s has %d characters, and needs at least %d; make one with: openssl rand -base64 32"
              .formatted(file, secret.length(), MIN_SECRET_CHARACTERS));
    }
    return new PodKeys(secret);
  }

  /**
   * Returns a node's P-256 key as PEM.
   *
   * @param generation the number of the node's earlier keys, which were revoked
   */
  String derive(String node, int generation) {
    try {
      Mac mac = Mac.getInstance(MAC);
      mac.init(secret);
      String subject = "rhizome-pod-key-v1\0" + node + "\0" + generation;
      BigInteger random = new BigInteger(1, mac.doFinal(subject.getBytes(StandardCharsets.UTF_8)));
      AlgorithmParameters parameters = AlgorithmParameters.getInstance("EC");
      parameters.init(new ECGenParameterSpec("secp256r1"));
      ECParameterSpec curve = parameters.getParameterSpec(ECParameterSpec.class);
      BigInteger key = random.mod(curve.getOrder().subtract(BigInteger.ONE)).add(BigInteger.ONE);
      return Pem.block(
          "PRIVATE KEY",
          KeyFactory.getInstance("EC")
              .generatePrivate(new ECPrivateKeySpec(key, curve))
              .getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HMAC and P-256", e);
    }
  }
}
