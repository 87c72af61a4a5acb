// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.cert.X509CertificateHolder;

/**
 * The renewals that the mesh's CA has signed in advance, so that no node needs its key.
 *
 * <p>A renewal differs from the issued certificate only in its dates and serial number, which
 * follow from a fixed calendar. The issued certificate therefore carries only their signatures, in
 * an extension that other programs ignore. Under a CA with a {@link NameScope}, they name only the
 * node's stable name, and its other hosts get {@link HostCertificates}. Immutable.
 *
 * <p>A new period of 824 days begins every 548 days, until the CA ends. One further renewal spans
 * the CA's whole life. It is for a node that does not know the time; only Apple's clients refuse
 * it.
 */
public final class Renewals {
  static final Instant FIRST_DAY = Instant.parse("2026-01-01T00:00:00Z");
  static final Instant LAST_DAY = Instant.parse("2049-12-31T00:00:00Z");

  private static final Duration TERM = Duration.ofDays(824);
  private static final Duration STEP = Duration.ofDays(548);
  private static final int TERMS = 16;

  private final X509CertificateHolder issued;
  private final ASN1Sequence signatures;

  private Renewals(X509CertificateHolder issued, ASN1Sequence signatures) {
    this.issued = issued;
    this.signatures = signatures;
  }

  /** Reads the renewals of a certificate; empty if it has none. */
  public static Optional<Renewals> of(X509Certificate certificate) {
    X509CertificateHolder holder = Reissue.holder(certificate);
    return Optional.ofNullable(holder.getExtension(Reissue.RENEWALS))
        .map(extension -> ASN1Sequence.getInstance(extension.getParsedValue()))
        .filter(signatures -> signatures.size() == TERMS + 1)
        .map(signatures -> new Renewals(holder, signatures));
  }

  /** Returns a certificate like the given one, which also carries its renewals. */
  static X509Certificate addTo(X509Certificate certificate, PrivateKey authority) {
    X509CertificateHolder plain = Reissue.holder(certificate);
    ASN1EncodableVector signatures = new ASN1EncodableVector();
    for (int period = 0; period <= TERMS; period++) {
      signatures.add(reissue(plain, period).sign(authority));
    }
    return Reissue.extended(certificate, Reissue.RENEWALS, new DERSequence(signatures), authority);
  }

  /** Returns whether a clock that shows this time has been set. */
  public static boolean isPlausible(Instant time) {
    return !time.isBefore(FIRST_DAY) && !time.isAfter(LAST_DAY);
  }

  /** The time at which the last renewal expires. */
  public Instant until() {
    return LAST_DAY;
  }

  /** Returns the renewal that is valid for at least 138 days before and after a time, if it can. */
  public X509Certificate at(Instant time) {
    if (!isPlausible(time)) {
      return timeless();
    }
    Duration since = Duration.between(FIRST_DAY, time).minus(TERM.minus(STEP).dividedBy(2));
    return signed((int) Math.min(TERMS - 1, since.dividedBy(STEP)));
  }

  /** Returns the renewal that is valid for the CA's whole life. */
  public X509Certificate timeless() {
    return signed(TERMS);
  }

  private X509Certificate signed(int period) {
    return reissue(issued, period).withSignature(signatures.getObjectAt(period));
  }

  private static Reissue reissue(X509CertificateHolder model, int period) {
    Instant from = period == TERMS ? FIRST_DAY : FIRST_DAY.plus(STEP.multipliedBy(period));
    return new Reissue(model, period + 1, from, period >= TERMS - 1 ? LAST_DAY : from.plus(TERM));
  }
}
