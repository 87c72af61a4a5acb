// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.crypto.InvalidCipherTextException;
import org.bouncycastle.crypto.hpke.HPKE;
import org.bouncycastle.util.BigIntegers;

/**
 * Bytes that only certain nodes can read. AES-GCM encrypts them with a key that is used once, and
 * HPKE (RFC 9180) encrypts that key for each recipient. Immutable.
 *
 * @param encoded the ciphertext, then for each recipient its id, the encrypted key, and HPKE's
 *     encapsulation
 */
record Envelope(ASN1Sequence encoded) {
  private static final byte[] PURPOSE = "rhizome envelope 1".getBytes(StandardCharsets.US_ASCII);
  private static final int KEY_BYTES = 32;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /** Encrypts {@code content}, which then opens only with the same {@code context}. */
  static Envelope seal(byte[] content, byte[] context, List<PublicKey> recipients) {
    byte[] key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    ASN1EncodableVector parts = new ASN1EncodableVector();
    try {
      parts.add(new DEROctetString(cipher(Cipher.ENCRYPT_MODE, key, context).doFinal(content)));
      for (PublicKey recipient : recipients) {
        HPKE hpke = hpke();
        byte[][] sealed =
            hpke.seal(
                hpke.deserializePublicKey(point(recipient)),
                PURPOSE,
                context,
                key,
                null,
                null,
                null);
        parts.add(
            new DERSequence(
                new ASN1Encodable[] {
                  new DEROctetString(NodeId.ofPublicKey(recipient.getEncoded()).bytes()),
                  new DEROctetString(sealed[0]),
                  new DEROctetString(sealed[1])
                }));
      }
    } catch (GeneralSecurityException | InvalidCipherTextException e) {
      throw new IllegalStateException("every JDK has AES-GCM", e);
    }
    return new Envelope(new DERSequence(parts));
  }

  List<NodeId> recipients() {
    List<NodeId> ids = new ArrayList<>();
    for (int i = 1; i < encoded.size(); i++) {
      ids.add(NodeId.of(octets(encoded.getObjectAt(i), 0)));
    }
    return List.copyOf(ids);
  }

  /** Decrypts the content; fails for another recipient or context, and after any change. */
  byte[] open(Identity recipient, byte[] context) throws GeneralSecurityException {
    int index = recipients().indexOf(recipient.nodeId());
    if (index < 0) {
      throw new GeneralSecurityException("it is sealed for other nodes");
    }
    ASN1Encodable own = encoded.getObjectAt(index + 1);
    HPKE hpke = hpke();
    byte[] scalar =
        BigIntegers.asUnsignedByteArray(KEY_BYTES, ((ECPrivateKey) recipient.privateKey()).getS());
    try {
      byte[] key =
          hpke.open(
              octets(own, 2),
              hpke.deserializePrivateKey(scalar, point(recipient.publicKey())),
              PURPOSE,
              context,
              octets(own, 1),
              null,
              null,
              null);
      return cipher(Cipher.DECRYPT_MODE, key, context).doFinal(octets(encoded, 0));
    } catch (InvalidCipherTextException e) {
      throw new GeneralSecurityException("it was changed", e);
    }
  }

  private static HPKE hpke() {
    return new HPKE(
        HPKE.mode_base, HPKE.kem_P256_SHA256, HPKE.kdf_HKDF_SHA256, HPKE.aead_AES_GCM256);
  }

  /** The nonce is fixed, because each key encrypts one message. */
  private static Cipher cipher(int mode, byte[] key, byte[] context)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, new byte[NONCE_BYTES]));
    cipher.updateAAD(context);
    return cipher;
  }

  private static byte[] point(PublicKey key) {
    return SubjectPublicKeyInfo.getInstance(key.getEncoded()).getPublicKeyData().getOctets();
  }

  private static byte[] octets(ASN1Encodable sequence, int index) {
    return ASN1OctetString.getInstance(ASN1Sequence.getInstance(sequence).getObjectAt(index))
        .getOctets();
  }
}
