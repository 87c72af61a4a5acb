// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.keys.HostCertificates;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The certificate of its {@link HostCertificates} that a node holds now. Immutable.
 *
 * @param number the host certificate's number in the series
 */
record CurrentCertificate(HostCertificates series, int number, List<X509Certificate> certificates) {
  /**
   * The next host certificate is due 29 days before the end, so this allows a week without a
   * renewer.
   */
  private static final Duration WARNED_BEFORE = Duration.ofDays(21);

  static CurrentCertificate firstOf(HostCertificates series) {
    return new CurrentCertificate(series, 0, series.first());
  }

  /** Returns the host certificate with these variants; empty unless they are of the same series. */
  Optional<CurrentCertificate> replacedBy(List<X509Certificate> released) {
    return series.numberOf(released).map(found -> new CurrentCertificate(series, found, released));
  }

  /**
   * Returns whether this host certificate may replace another. An honest renewer releases none
   * after the wanted one.
   *
   * @param wanted -1 if the node does not know the time, and so takes any but an earlier host
   *     certificate
   */
  boolean mayReplace(CurrentCertificate held, int wanted) {
    return wanted < 0
        ? number >= held.number
        : number <= wanted && wanted - number <= Math.abs(wanted - held.number);
  }

  /** The certificate with all hosts. */
  X509Certificate forAll() {
    return certificates.get(0);
  }

  /** The certificate without addresses, if there is one, or else that with all hosts. */
  X509Certificate forNames() {
    return certificates.get(certificates.size() - 1);
  }

  Instant from() {
    return forAll().getNotBefore().toInstant();
  }

  Instant until() {
    return forAll().getNotAfter().toInstant();
  }

  boolean isValid(Instant now) {
    return !now.isBefore(from()) && now.isBefore(until());
  }

  /** Returns whether the host certificate has not begun, or its successor is overdue. */
  boolean isLapsing(Instant now) {
    return now.isBefore(from())
        || (series.numberAt(now) > number && now.isAfter(until().minus(WARNED_BEFORE)));
  }
}
