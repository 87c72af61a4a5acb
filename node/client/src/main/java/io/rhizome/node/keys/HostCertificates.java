// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.jspecify.annotations.Nullable;

/**
 * The short certificates for a node's addresses and host names. They travel in an extension of the
 * certificate for its stable name, if the CA has a {@link NameScope}. Immutable.
 *
 * <p>A host certificate lasts 90 days, and a new one begins every 60 days, for almost ten years.
 * The CA signs them all at once, but only the first is readable. The signatures of the others lie
 * in an {@link Envelope} for a few other nodes, the {@link Renewers}. When a host certificate
 * begins, the node sends the envelope to one of them, which answers only enrolled nodes, and only
 * with a host certificate that has begun. So no node needs a key that signs, a renewer stores
 * nothing, and a thief of either gains no host certificate.
 *
 * <p>A host certificate has two variants: one with all hosts, and a second one without the
 * addresses, which BoringSSL refuses under a CA with constraints on addresses.
 */
public final class HostCertificates {
  static final Duration TERM = Duration.ofDays(90);
  private static final Duration STEP = Duration.ofDays(60);
  private static final int TERMS = 60;

  /** A host certificate is taken this long after its start, for clients whose clocks are slow. */
  private static final Duration SLOW_CLOCKS = Duration.ofDays(1);

  private final X509Certificate authority;
  private final List<X509Certificate> first;

  /** Null if the first host certificate is the only one. */
  private final @Nullable Envelope later;

  private final List<NodeId> renewers;

  private HostCertificates(
      X509Certificate authority, List<X509Certificate> first, @Nullable Envelope later) {
    this.authority = authority;
    this.first = List.copyOf(first);
    this.later = later;
    this.renewers = later == null ? List.of() : later.recipients();
  }

  /**
   * Reads the host certificates that a certificate carries; empty if it has none, or they are
   * malformed.
   */
  public static Optional<HostCertificates> of(X509Certificate certificate) {
    byte[] extension = certificate.getExtensionValue(Reissue.HOST_TERMS.getId());
    if (extension == null) {
      return Optional.empty();
    }
    try {
      ASN1Sequence parts =
          ASN1Sequence.getInstance(ASN1OctetString.getInstance(extension).getOctets());
      List<X509Certificate> first = new ArrayList<>();
      for (ASN1Encodable each : ASN1Sequence.getInstance(parts.getObjectAt(1))) {
        first.add(SelfSigned.read(der(each)));
      }
      Envelope later =
          parts.size() > 2 ? new Envelope(ASN1Sequence.getInstance(parts.getObjectAt(2))) : null;
      return first.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new HostCertificates(SelfSigned.read(der(parts.getObjectAt(0))), first, later));
    } catch (CertificateException
        | IllegalArgumentException
        | IllegalStateException
        | IndexOutOfBoundsException malformed) {
      return Optional.empty();
    }
  }

  /**
   * Returns a certificate like {@code stable}, which also carries the host certificates.
   *
   * @param renewers empty if the first host certificate is the only one
   */
  static X509Certificate addTo(
      X509Certificate stable,
      List<X509Certificate> first,
      List<PublicKey> renewers,
      Identity authority) {
    PrivateKey key = authority.privateKey();
    ASN1EncodableVector parts = new ASN1EncodableVector();
    parts.add(Reissue.holder(authority.certificate()).toASN1Structure());
    parts.add(sequence(first));
    if (!renewers.isEmpty()) {
      ASN1EncodableVector signatures = new ASN1EncodableVector();
      for (int hostCertificate = 1; hostCertificate < TERMS; hostCertificate++) {
        for (X509Certificate model : first) {
          signatures.add(reissue(model, hostCertificate).sign(key));
        }
      }
      parts.add(
          Envelope.seal(der(new DERSequence(signatures)), der(sequence(first)), renewers)
              .encoded());
    }
    return Reissue.extended(stable, Reissue.HOST_TERMS, new DERSequence(parts), key);
  }

  /** The certificate of the key that signed the host certificates. A port sends it along. */
  public X509Certificate authority() {
    return authority;
  }

  /** The variants of the first host certificate. */
  public List<X509Certificate> first() {
    return first;
  }

  /** The nodes that can release a later host certificate. */
  public List<NodeId> renewers() {
    return renewers;
  }

  /** The end of the last host certificate. */
  public Instant until() {
    X509Certificate model = first.get(0);
    return later == null ? model.getNotAfter().toInstant() : reissue(model, TERMS - 1).until();
  }

  /** Returns the number of the host certificate that a node should have at a time, from 0. */
  public int numberAt(Instant time) {
    Duration since = Duration.between(first.get(0).getNotBefore().toInstant(), time);
    long number = since.minus(SLOW_CLOCKS).toDays() / STEP.toDays();
    return later == null ? 0 : (int) Math.max(0, Math.min(TERMS - 1, number));
  }

  /**
   * Returns the number of the host certificate with these variants; empty if it is none of this
   * series.
   */
  public Optional<Integer> numberOf(List<X509Certificate> hostCertificate) {
    if (hostCertificate.size() != first.size()) {
      return Optional.empty();
    }
    BigInteger number =
        hostCertificate.get(0).getSerialNumber().subtract(first.get(0).getSerialNumber());
    for (int i = 0; i < hostCertificate.size(); i++) {
      if (!hostCertificate
          .get(i)
          .getSerialNumber()
          .equals(first.get(i).getSerialNumber().add(number))) {
        return Optional.empty();
      }
      try {
        hostCertificate.get(i).verify(authority.getPublicKey());
      } catch (GeneralSecurityException forged) {
        return Optional.empty();
      }
    }
    return number.signum() >= 0 && number.compareTo(BigInteger.valueOf(TERMS)) < 0
        ? Optional.of(number.intValue())
        : Optional.empty();
  }

  /**
   * Returns the variants of the host certificate for a time.
   *
   * @param owner the node that asks
   * @throws GeneralSecurityException if the host certificates are another node's, have other
   *     renewers, or were changed
   */
  public List<X509Certificate> release(Identity renewer, NodeId owner, Instant time)
      throws GeneralSecurityException {
    if (!NodeId.ofPublicKey(first.get(0).getPublicKey().getEncoded()).equals(owner)) {
      throw new GeneralSecurityException("it is the certificate of another node");
    }
    int hostCertificate = numberAt(time);
    if (later == null || hostCertificate == 0) {
      return first;
    }
    try {
      // The first host certificate is the context, so a node that changes its dates opens nothing.
      ASN1Sequence signatures = ASN1Sequence.getInstance(later.open(renewer, der(sequence(first))));
      List<X509Certificate> released = new ArrayList<>();
      for (int i = 0; i < first.size(); i++) {
        released.add(
            reissue(first.get(i), hostCertificate)
                .withSignature(signatures.getObjectAt((hostCertificate - 1) * first.size() + i)));
      }
      return List.copyOf(released);
    } catch (IllegalArgumentException | IllegalStateException | IndexOutOfBoundsException e) {
      throw new GeneralSecurityException("it is malformed", e);
    }
  }

  private static Reissue reissue(X509Certificate model, int hostCertificate) {
    Instant from = model.getNotBefore().toInstant().plus(STEP.multipliedBy(hostCertificate));
    return new Reissue(Reissue.holder(model), hostCertificate, from, from.plus(TERM));
  }

  private static ASN1Sequence sequence(List<X509Certificate> certificates) {
    return new DERSequence(
        certificates.stream()
            .map(certificate -> Reissue.holder(certificate).toASN1Structure())
            .toArray(ASN1Encodable[]::new));
  }

  private static byte[] der(ASN1Encodable value) {
    try {
      return value.toASN1Primitive().getEncoded(ASN1Encoding.DER);
    } catch (IOException e) {
      throw new IllegalStateException("what was read can be written", e);
    }
  }
}
