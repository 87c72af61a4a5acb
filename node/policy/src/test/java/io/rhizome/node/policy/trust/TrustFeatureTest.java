// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class TrustFeatureTest {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  @Test
  void theGaugeOfExpiryFollowsARenewal() {
    AtomicReference<Instant> expiry = new AtomicReference<>(Instant.ofEpochSecond(1_000));
    TrustFeature.addExpiry(registry, () -> Optional.ofNullable(expiry.get()));
    assertThat(registry.scrape()).contains("rhizome_certificate_expiry_timestamp_seconds 1000.0");

    expiry.set(Instant.ofEpochSecond(2_000));
    assertThat(registry.scrape()).contains("rhizome_certificate_expiry_timestamp_seconds 2000.0");
  }

  @Test
  void aNodeWithoutCertificatesHasNoGauge() {
    TrustFeature.addExpiry(registry, Optional::empty);
    assertThat(registry.getMeters()).isEmpty();
  }
}
