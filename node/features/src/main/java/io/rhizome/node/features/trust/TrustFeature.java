// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.trust;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.core.cluster.PortCertificates;
import io.rhizome.node.core.mesh.PeerService;
import io.rhizome.node.core.models.download.ModelSource;
import io.rhizome.node.features.Feature;
import io.rhizome.store.SignedManifest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Follows the operators, revocations and certificates that this node's work depends on. */
public final class TrustFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private final TrustContext node;
  private final PortCertificates certificates;
  private final SignatureRepair repair;
  private final TermRenewal terms;
  private final @Nullable Certification certification;

  public TrustFeature(TrustContext node, ModelSource source, PortCertificates certificates) {
    this.node = node;
    this.certificates = certificates;
    repair =
        new SignatureRepair(node.models(), source, node.membership(), node.enrolled()::current);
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
    return Stream.of(
            untrustedModels(), Optional.ofNullable(certification).flatMap(Certification::problem))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<Problem> untrustedModels() {
    List<SignedManifest> untrusted = repair.untrusted();
    if (untrusted.isEmpty()) {
      return Optional.empty();
    }
    SignedManifest first = untrusted.get(0);
    String more = untrusted.size() == 1 ? "" : " and " + (untrusted.size() - 1) + " more";
    return Optional.of(
        ProblemKind.MODEL_UNTRUSTED.ofThisNode(
            "a revoked operator signed %s%s, which this node cannot load again"
                .formatted(first, more),
            "remove what you distrust, then run `rhizome model sign --signed-by %s`"
                .formatted(NodeId.of(first.signer()).shortName())));
  }

  @Override
  public void start() {
    if (certification != null) {
      node.every(PERIOD, certification::tick);
    }
    node.every(PERIOD, terms::tick);
    node.every(PERIOD, () -> repair.tick(node.runtime().nanos()));
  }
}
