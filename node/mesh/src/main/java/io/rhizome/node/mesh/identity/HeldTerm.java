// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.keys.HostTerms;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The one of its {@link HostTerms} that a node has. Immutable.
 *
 * @param number the term's number in the series
 */
record HeldTerm(HostTerms series, int number, List<X509Certificate> certificates) {
  /** The next term is due 29 days before the end, so this allows a week without a renewer. */
  private static final Duration WARNED_BEFORE = Duration.ofDays(21);

  static HeldTerm firstOf(HostTerms series) {
    return new HeldTerm(series, 0, series.first());
  }

  /** Returns the term with these certificates; empty unless they are of the same series. */
  Optional<HeldTerm> replacedBy(List<X509Certificate> released) {
    return series.numberOf(released).map(found -> new HeldTerm(series, found, released));
  }

  /**
   * Returns whether this term may replace another. An honest renewer releases none after the wanted
   * one.
   *
   * @param wanted -1 if the node does not know the time, and so takes any but an earlier term
   */
  boolean mayReplace(HeldTerm held, int wanted) {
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

  /** Returns whether the term has not begun, or its successor is overdue. */
  boolean isLapsing(Instant now) {
    return now.isBefore(from())
        || (series.numberAt(now) > number && now.isAfter(until().minus(WARNED_BEFORE)));
  }
}
