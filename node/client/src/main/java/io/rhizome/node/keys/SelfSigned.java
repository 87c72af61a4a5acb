// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Wraps a key in the self-signed certificate that TLS requires. */
public final class SelfSigned {
  private static final Date NOT_BEFORE = Date.from(Instant.EPOCH);
  private static final Date NOT_AFTER = Date.from(Instant.parse("9999-12-31T23:59:59Z"));

  private SelfSigned() {}

  /** Creates a certificate for peers, which check only the key. */
  static X509Certificate certificate(PrivateKey privateKey, PublicKey publicKey) {
    return sign(builder(publicKey), privateKey);
  }

  /** Creates a certificate with host names, for clients that trust it directly. */
  public static X509Certificate certificate(Identity node, Collection<String> hosts) {
    X509v3CertificateBuilder builder = builder(node.publicKey());
    try {
      builder.addExtension(
          Extension.subjectAlternativeName, false, HostNames.of(node.nodeId(), hosts));
    } catch (IOException e) {
      throw new IllegalStateException("names can be encoded", e);
    }
    return sign(builder, node.privateKey());
  }

  private static X509v3CertificateBuilder builder(PublicKey publicKey) {
    X500Name subject = new X500Name("CN=" + NodeId.ofPublicKey(publicKey.getEncoded()).shortName());
    return new X509v3CertificateBuilder(
        subject,
        BigInteger.ONE,
        NOT_BEFORE,
        NOT_AFTER,
        subject,
        SubjectPublicKeyInfo.getInstance(publicKey.getEncoded()));
  }

  /** Signs with that key; shared with {@link MeshAuthority}. */
  static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey issuer) {
    try {
      return read(
          builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer)).getEncoded());
    } catch (OperatorCreationException | CertificateException | IOException e) {
      throw new IllegalStateException("cannot make a certificate with this key", e);
    }
  }

  public static X509Certificate read(byte[] der) throws CertificateException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
  }
}
