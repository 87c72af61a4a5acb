// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * The signature of a key that acts for an operator until a set time, as a browser's key does. It
 * stands in for the operator's own signature in a proof or a proposal, but not in a manifest, a
 * recovery or another grant. No node stores a grant, so it ends when the operator or the delegate's
 * key is revoked. Immutable.
 *
 * <pre>
 * bytes  field
 *     8  the expiry, in Unix milliseconds         \
 *    91  the delegate's SubjectPublicKeyInfo       | the grant
 *    64  the operator's signature of those two    /
 *    64  the delegate's signature of the message
 * </pre>
 */
public final class Delegation {
  private static final int TERMS_BYTES = Long.BYTES + 91;
  private static final int GRANT_BYTES = TERMS_BYTES + PlainSignatures.BYTES;

  /** The length of a delegated signature, which no other signature has. */
  public static final int BYTES = GRANT_BYTES + PlainSignatures.BYTES;

  /** The refusal for the user of a delegate whose key is revoked. */
  public static final String REVOKED =
      "the sign-in was revoked; run `rhizome console` for a new link";

  private final byte[] bytes;

  private Delegation(byte[] bytes) {
    this.bytes = bytes.clone();
  }

  /** Returns the grant, which the delegate puts before each of its signatures. */
  public static byte[] grant(
      Identity operator, String mesh, PublicKey delegate, long expiresMillis) {
    byte[] hostCertificates =
        ByteBuffer.allocate(TERMS_BYTES).putLong(expiresMillis).put(delegate.getEncoded()).array();
    return Signing.join(
        hostCertificates,
        PlainSignatures.ofDer(operator.sign(signedBytes(mesh, hostCertificates))));
  }

  private static byte[] signedBytes(String mesh, byte[] hostCertificates) {
    return Signing.join(
        ("rhizome-delegation-v1\0" + mesh + "\0").getBytes(StandardCharsets.UTF_8),
        hostCertificates);
  }

  /** Reads a signature; empty if it is not a delegated one. */
  public static Optional<Delegation> in(byte[] signature) {
    return signature.length == BYTES ? Optional.of(new Delegation(signature)) : Optional.empty();
  }

  /**
   * Returns whether the operator made the grant for this mesh, and the delegate signed the message.
   * Does not check the expiry.
   *
   * @param signedByOperator verifies a message and a DER signature with the operator's key
   */
  public boolean signs(byte[] message, String mesh, BiPredicate<byte[], byte[]> signedByOperator) {
    byte[] hostCertificates = Arrays.copyOf(bytes, TERMS_BYTES);
    if (!signedByOperator.test(signedBytes(mesh, hostCertificates), signatureAt(TERMS_BYTES))) {
      return false;
    }
    byte[] delegate = Arrays.copyOfRange(hostCertificates, Long.BYTES, TERMS_BYTES);
    try {
      PublicKey key = PublicKeys.parse(Base64.getEncoder().encodeToString(delegate));
      return PublicKeys.verify(key, message, signatureAt(GRANT_BYTES));
    } catch (IllegalArgumentException notAKey) {
      return false;
    }
  }

  /** Returns the id of the delegate's key. */
  public NodeId delegate() {
    return NodeId.ofPublicKey(Arrays.copyOfRange(bytes, Long.BYTES, TERMS_BYTES));
  }

  private byte[] signatureAt(int offset) {
    return PlainSignatures.toDer(Arrays.copyOfRange(bytes, offset, offset + PlainSignatures.BYTES));
  }

  /** Returns the refusal for the user if the grant has expired. */
  public Optional<String> expiry(long nowMillis) {
    long expiresMillis = ByteBuffer.wrap(bytes).getLong();
    return nowMillis < expiresMillis
        ? Optional.empty()
        : Optional.of(
            "the sign-in ended at %s, and this node's clock shows %s; run `rhizome console` for a new link"
                .formatted(Instant.ofEpochMilli(expiresMillis), Instant.ofEpochMilli(nowMillis)));
  }
}
