// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.certificates.PortCertificates;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Follows the operators, revocations and certificates that this node's work depends on. */
public final class TrustFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final PortCertificates certificates;
  private final HostCertificateRenewal hostCertificates;
  private final @Nullable Certification certification;

  public TrustFeature(
      NodeId self,
      PortCertificates certificates,
      @Nullable Path authority,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      PolicyStore policy,
      EventSink events,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.certificates = certificates;
    hostCertificates =
        new HostCertificateRenewal(self, certificates, enrolled, peers, runtime, blocking);

    certification =
        authority == null
            ? null
            : new Certification(
                self,
                certificates,
                authority,
                membership,
                enrolled,
                peers,
                policy,
                runtime,
                blocking);
    enrolled.onChange(new EnrollmentEvents(enrolled.current(), events)::onChange);
  }

  @Override
  public List<PeerService> peerServices() {
    return certification == null
        ? List.of(hostCertificates.service())
        : List.of(hostCertificates.service(), certification.service());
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
      shutdown.add(runtime.every(PERIOD, certification::tick));
    }
    shutdown.add(runtime.every(PERIOD, hostCertificates::tick));
  }
}
