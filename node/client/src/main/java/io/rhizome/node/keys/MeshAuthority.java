// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.platform.FileModes;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;

/**
 * A mesh's certificate authority. Clients that trust it can verify public ports by host name. Nodes
 * verify each other by key instead. Immutable.
 *
 * <p>The CA key is stored next to the operator's key. A node reads it only on the machine that
 * founded its mesh with a plain {@code rhizome up}.
 */
public final class MeshAuthority {
  /** The file name of the CA's private key. */
  public static final String KEY_FILE = "ca.key";

  /** The file name of the CA certificate for clients. */
  public static final String CERTIFICATE_FILE = "ca.pem";

  private static final Date FIRST_DAY = Date.from(Renewals.FIRST_DAY);
  private static final Date LAST_DAY = Date.from(Renewals.LAST_DAY);
  private static final int SERIAL_BITS = 127;

  /** Apple's clients accept at most 825 days, of which one is backdated for clock skew. */
  private static final Duration LIFE = Duration.ofDays(824);

  private static final Duration SLOW_CLOCKS = Duration.ofDays(1);

  private final Identity key;
  private final X500Name name;

  private MeshAuthority(Identity key) {
    this.key = key;
    this.name = new X500Name("CN=Rhizome mesh " + key.nodeId().shortName());
  }

  /** Reads the key in that directory, or makes one. Writes the certificate if that is missing. */
  public static MeshAuthority loadOrCreate(Path directory) throws IOException {
    Path key = directory.resolve(KEY_FILE);
    Path certificate = directory.resolve(CERTIFICATE_FILE);
    boolean current = Files.exists(key) && Files.exists(certificate);
    MeshAuthority authority = new MeshAuthority(Identity.loadOrCreate(key));
    if (!current) {
      DurableFiles.replacePrivate(certificate, Pem.certificate(authority.certificate()));
      FileModes.set(certificate, "rw-r--r--");
    }
    return authority;
  }

  /** Reads the key in that file. */
  public static MeshAuthority load(Path key) throws IOException {
    return new MeshAuthority(Identity.load(key));
  }

  /** Returns the name that this CA's certificates give as their issuer. */
  public X500Principal name() {
    return new X500Principal(name.toString());
  }

  private X509Certificate certificate() {
    return sign(
        BigInteger.ONE,
        FIRST_DAY,
        LAST_DAY,
        name,
        key.publicKey(),
        new Part(Extension.basicConstraints, true, new BasicConstraints(0)),
        new Part(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign)));
  }

  /**
   * Returns a certificate, as PEM, for the public ports of the node with that key.
   *
   * @param hosts names and addresses by which clients reach the node
   */
  public String certify(PublicKey node, Collection<String> hosts, Instant now) {
    return Pem.certificate(issue(node, hosts, now));
  }

  /** Like {@link #certify}, but the certificate carries its {@link Renewals}. */
  public String certifyWithRenewals(PublicKey node, Collection<String> hosts, Instant now) {
    return Pem.certificate(Renewals.addTo(issue(node, hosts, now), key.privateKey()));
  }

  private X509Certificate issue(PublicKey node, Collection<String> hosts, Instant now) {
    NodeId id = NodeId.ofPublicKey(node.getEncoded());
    return sign(
        new BigInteger(SERIAL_BITS, new SecureRandom()),
        Date.from(now.minus(SLOW_CLOCKS)),
        Date.from(now.plus(LIFE)),
        new X500Name("CN=" + id.shortName()),
        node,
        new Part(Extension.basicConstraints, true, new BasicConstraints(false)),
        new Part(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature)),
        new Part(
            Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth)),
        new Part(Extension.subjectAlternativeName, false, HostNames.of(id, hosts)));
  }

  /** An X.509 extension. */
  private record Part(ASN1ObjectIdentifier kind, boolean critical, ASN1Encodable value) {}

  private X509Certificate sign(
      BigInteger serial,
      Date from,
      Date until,
      X500Name subject,
      PublicKey subjectKey,
      Part... parts) {
    X509v3CertificateBuilder builder =
        new X509v3CertificateBuilder(
            name,
            serial,
            from,
            until,
            subject,
            SubjectPublicKeyInfo.getInstance(subjectKey.getEncoded()));
    try {
      JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
      builder.addExtension(
          Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(subjectKey));
      builder.addExtension(
          Extension.authorityKeyIdentifier,
          false,
          ids.createAuthorityKeyIdentifier(key.publicKey()));
      for (Part part : parts) {
        builder.addExtension(part.kind(), part.critical(), part.value());
      }
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("extensions can be encoded", e);
    }
    return SelfSigned.sign(builder, key.privateKey());
  }
}
