// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Sequence;

/** Makes and opens an {@link Envelope} in its DER encoding. */
public final class Envelopes {
  private Envelopes() {}

  /** Encrypts {@code content} for some nodes. It opens only with the same {@code context}. */
  public static byte[] seal(byte[] content, byte[] context, List<PublicKey> recipients) {
    try {
      return Envelope.seal(content, context, recipients).encoded().getEncoded(ASN1Encoding.DER);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot encode in memory", e);
    }
  }

  /**
   * Decrypts the content; empty if it is for other nodes.
   *
   * @throws GeneralSecurityException if it is malformed, changed, or of another context
   */
  public static Optional<byte[]> open(byte[] encoded, Identity recipient, byte[] context)
      throws GeneralSecurityException {
    try {
      Envelope envelope = new Envelope(ASN1Sequence.getInstance(encoded));
      return envelope.recipients().contains(recipient.nodeId())
          ? Optional.of(envelope.open(recipient, context))
          : Optional.empty();
    } catch (RuntimeException e) {
      // Bouncy Castle reports malformed input with several unchecked types.
      throw new GeneralSecurityException("it is malformed", e);
    }
  }
}
