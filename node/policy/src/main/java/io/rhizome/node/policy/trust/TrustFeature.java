// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.certificates.PortCertificates;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Follows the operators, revocations and certificates that this node's work depends on. */
public final class TrustFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private final TrustContext node;
  private final PortCertificates certificates;
  private final TermRenewal terms;
  private final @Nullable Certification certification;

  public TrustFeature(TrustContext node, PortCertificates certificates) {
    this.node = node;
    this.certificates = certificates;
    terms = new TermRenewal(node, certificates);
    Path authority = node.config().identity().authority();
    certification = authority == null ? null : new Certification(node, certificates, authority);
    node.enrolled()
        .onChange(new EnrollmentEvents(node.enrolled().current(), node.events())::onChange);
  }

  @Override
  public List<PeerService> peerServices() {
    return certification == null
        ? List.of(terms.service())
        : List.of(terms.service(), certification.service());
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    addExpiry(registry, certificates::firstExpiry);
  }

  /** Registers the gauge of the certificates, unless no port has one. */
  static void addExpiry(PrometheusMeterRegistry registry, Supplier<Optional<Instant>> firstExpiry) {
    if (firstExpiry.get().isPresent()) {
      Gauge.builder(
              "rhizome.certificate.expiry.timestamp",
              () -> firstExpiry.get().orElseThrow().getEpochSecond())
          .description("The Unix time when the first certificate of the client ports expires")
          .baseUnit("seconds")
          .register(registry);
    }
  }

  @Override
  public List<Problem> problems() {
    return Optional.ofNullable(certification).flatMap(Certification::problem).stream().toList();
  }

  @Override
  public void start() {
    if (certification != null) {
      node.every(PERIOD, certification::tick);
    }
    node.every(PERIOD, terms::tick);
  }
}
