// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;

/**
 * A certificate that differs from its model only in its dates and serial number. Its signature is
 * therefore all that must be kept of it.
 *
 * @param number what is added to the model's serial number
 */
record Reissue(X509CertificateHolder model, int number, Instant from, Instant until) {
  /** An identifier in the arc for random UUIDs in small parts. Go's parser refuses larger ones. */
  static final ASN1ObjectIdentifier RENEWALS =
      new ASN1ObjectIdentifier(
          "1.2.840.113556.1.8000.2554.33186.13968.46753.18983.45273.16386305.8894040");

  static final ASN1ObjectIdentifier HOST_TERMS = RENEWALS.branch("1");

  ASN1Encodable sign(PrivateKey authority) {
    return new DEROctetString(SelfSigned.sign(unsigned(), authority).getSignature());
  }

  /** Returns the certificate, given what {@link #sign} returned. */
  X509Certificate withSignature(ASN1Encodable signature) {
    byte[] octets = ASN1OctetString.getInstance(signature).getOctets();
    try {
      return SelfSigned.read(
          unsigned().build(new KeptSignature(model.getSignatureAlgorithm(), octets)).getEncoded());
    } catch (IOException | CertificateException e) {
      throw new IllegalStateException("a certificate that was read can be written", e);
    }
  }

  /** Stored certificates depend on every byte that this method produces. */
  private X509v3CertificateBuilder unsigned() {
    X509v3CertificateBuilder builder =
        new X509v3CertificateBuilder(
            model.getIssuer(),
            model.getSerialNumber().add(BigInteger.valueOf(number)),
            Date.from(from),
            Date.from(until),
            model.getSubject(),
            model.getSubjectPublicKeyInfo());
    for (ASN1ObjectIdentifier kind : model.getExtensions().getExtensionOIDs()) {
      if (!kind.equals(RENEWALS) && !kind.equals(HOST_TERMS)) {
        builder.copyAndAddExtension(kind, model.getExtension(kind).isCritical(), model);
      }
    }
    return builder;
  }

  /** Returns a certificate like the given one, with an extension that other programs ignore. */
  static X509Certificate extended(
      X509Certificate plain, ASN1ObjectIdentifier kind, ASN1Encodable value, PrivateKey authority) {
    try {
      return SelfSigned.sign(
          new X509v3CertificateBuilder(holder(plain)).addExtension(kind, false, value), authority);
    } catch (IOException e) {
      throw new IllegalStateException("an extension can be encoded", e);
    }
  }

  static X509CertificateHolder holder(X509Certificate certificate) {
    try {
      return new X509CertificateHolder(certificate.getEncoded());
    } catch (IOException | CertificateException e) {
      throw new IllegalStateException("a certificate that was read can be written", e);
    }
  }

  /** A signer that gives a signature which was made earlier. */
  private static final class KeptSignature implements ContentSigner {
    private final AlgorithmIdentifier algorithm;
    private final byte[] signature;

    KeptSignature(AlgorithmIdentifier algorithm, byte[] signature) {
      this.algorithm = algorithm;
      this.signature = signature;
    }

    @Override
    public AlgorithmIdentifier getAlgorithmIdentifier() {
      return algorithm;
    }

    @Override
    public OutputStream getOutputStream() {
      return OutputStream.nullOutputStream();
    }

    @Override
    public byte[] getSignature() {
      return signature.clone();
    }
  }
}
