// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.store.Digest;
import io.rhizome.text.ConfigException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.interfaces.ECPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.signers.DSADigestSigner;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.math.ec.ECPoint;
import org.jspecify.annotations.Nullable;

/** Public keys of nodes and operators: EC P-256, signing with ECDSA and SHA-256. */
public final class PublicKeys {
  private static final int P256_BITS = 256;
  private static final ECDomainParameters P256 =
      new ECDomainParameters(CustomNamedCurves.getByName("P-256"));

  /**
   * The last key used. Bouncy Castle keeps precomputed tables on it, which speed up its next
   * verifications.
   */
  private static volatile @Nullable ECPublicKeyParameters lastKey;

  /** The last valid signature. A voter checks a proposal's when it arrives, and when it decides. */
  private static volatile @Nullable Signed lastValid;

  private record Signed(PublicKey key, Digest message, Bytes signature) {}

  private PublicKeys() {}

  /**
   * Parses a key.
   *
   * @param base64 the SubjectPublicKeyInfo in DER
   * @throws IllegalArgumentException if it is not a P-256 key
   */
  public static PublicKey parse(String base64) {
    byte[] der = Base64.getDecoder().decode(base64);
    try {
      PublicKey key = KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(der));
      if (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() == P256_BITS) {
        return key;
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("not an EC P-256 key: " + e.getMessage(), e);
    }
    throw new IllegalArgumentException("not an EC P-256 key");
  }

  /** Encodes a key for {@link #parse}. */
  public static String text(PublicKey key) {
    return Base64.getEncoder().encodeToString(key.getEncoded());
  }

  /**
   * Verifies a DER signature; a malformed one is invalid. On JDK 17, Bouncy Castle takes 0.4 ms and
   * the JDK's provider 1.4 ms.
   */
  public static boolean verify(PublicKey key, byte[] message, byte[] signature) {
    Signed signed = new Signed(key, Digest.sha256(message), Bytes.of(signature));
    if (signed.equals(lastValid)) {
      return true;
    }
    DSADigestSigner verifier = new DSADigestSigner(new ECDSASigner(), new SHA256Digest());
    verifier.init(false, parameters((ECPublicKey) key));
    verifier.update(message, 0, message.length);
    boolean valid = verifier.verifySignature(signature);
    if (valid) {
      lastValid = signed;
    }
    return valid;
  }

  private static ECPublicKeyParameters parameters(ECPublicKey key) {
    ECPoint point = P256.getCurve().createPoint(key.getW().getAffineX(), key.getW().getAffineY());
    ECPublicKeyParameters known = lastKey;
    if (known == null || !known.getQ().equals(point)) {
      known = new ECPublicKeyParameters(point, P256);
      lastKey = known;
    }
    return known;
  }

  /** Returns the id of the key in the first certificate of a PEM file. */
  public static NodeId idInCertificate(Path file) throws IOException {
    String pem = Files.readString(file);
    int begin = Math.max(0, pem.indexOf("-----BEGIN CERTIFICATE-----"));
    byte[] from = pem.substring(begin).getBytes(StandardCharsets.US_ASCII);
    try {
      PublicKey key =
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(from))
              .getPublicKey();
      return NodeId.ofPublicKey(key.getEncoded());
    } catch (CertificateException e) {
      throw new ConfigException(file + ": no X.509 certificate in PEM form in it", e);
    }
  }
}
