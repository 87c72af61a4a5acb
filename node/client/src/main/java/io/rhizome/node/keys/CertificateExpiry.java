// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/** When a node's certificate expires, and when an operator should renew it. */
public final class CertificateExpiry {
  /** The time before its expiry from which a certificate is due for renewal. */
  public static final Duration WARNED_BEFORE = Duration.ofDays(60);

  private CertificateExpiry() {}

  /** The time when a certificate expires, or the last of the renewals that it carries. */
  public static Instant lastDay(X509Certificate certificate) {
    Instant last =
        Renewals.of(certificate).map(Renewals::until).orElse(certificate.getNotAfter().toInstant());
    return HostCertificates.of(certificate)
        .map(HostCertificates::until)
        .filter(last::isAfter)
        .orElse(last);
  }

  /** Returns whether a certificate and its renewals expire within 60 days, or have expired. */
  public static boolean isDue(X509Certificate certificate, Instant time) {
    return !time.isBefore(lastDay(certificate).minus(WARNED_BEFORE));
  }
}
