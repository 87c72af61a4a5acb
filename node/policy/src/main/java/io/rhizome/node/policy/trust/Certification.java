// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CertificatePeerServiceGrpc;
import io.rhizome.mesh.v1.CertifyRequest;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.certificates.PortCertificates;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.text.ConfigException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gets this node's certificate without an operator, as {@code identity.authority} asks. Blocks. */
final class Certification {
  private static final Logger log = LoggerFactory.getLogger(Certification.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Covers a home. In a larger mesh, the founder is the likely holder of the CA's key. */
  private static final int MAX_ASKED = 8;

  private final NodeId self;
  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final PeerCalls peers;
  private final PolicyStore policy;
  private final NodeRuntime runtime;
  private final Executor blocking;
  private final PortCertificates certificates;
  private final CertificateIssuer issuer;
  private final CertificateRequests<List<String>> requests =
      new CertificateRequests<>(this::request);
  private volatile boolean unanswered;

  Certification(
      NodeId self,
      PortCertificates certificates,
      Path authority,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      PolicyStore policy,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.membership = membership;
    this.enrolled = enrolled;
    this.peers = peers;
    this.policy = policy;
    this.runtime = runtime;
    this.blocking = blocking;
    this.certificates = certificates;
    issuer =
        new CertificateIssuer(
            authority, () -> enrolled.current().nodes(), membership, runtime.wall());
  }

  PeerService service() {
    return PeerService.of(issuer).blockingOn(blocking);
  }

  void tick() {
    certificates
        .hostsToCertify(policy.snapshot())
        .ifPresentOrElse(hosts -> requests.tick(runtime.nanos(), hosts), requests::reset);
    unanswered = requests.keepFailing();
  }

  /** Returns a problem if no peer has certified this node. Thread-safe. */
  Optional<Problem> problem() {
    if (!unanswered || !certificates.isSelfSigned()) {
      return Optional.empty();
    }
    return Optional.of(
        ProblemKind.CERTIFICATE_AUTHORITY.ofThisNode(
            "no peer has the key of the mesh's CA, so this node's certificate is self-signed, and"
                + " phones and browsers refuse it",
            "run `rhizome node certify` on the machine that has ca.key; if that is lost, run"
                + " `rhizome node certify --new-authority`, and give clients the new ca.pem"));
  }

  private boolean request(List<String> hosts) {
    Optional<String> own = issuer.issue(self, hosts);
    own.ifPresent(this::install);
    return own.isPresent() || peers().stream().anyMatch(peer -> ask(peer, hosts));
  }

  private List<NodeId> peers() {
    Optional<NodeId> founder = enrolled.current().founder();
    return membership.get().members().values().stream()
        .filter(member -> member.status().usable() && !member.id().equals(self))
        .map(Member::id)
        .sorted(Comparator.comparing(id -> !founder.equals(Optional.of(id))))
        .limit(MAX_ASKED)
        .toList();
  }

  private boolean ask(NodeId peer, List<String> hosts) {
    try {
      install(
          peers
              .call(
                  peer,
                  CertificatePeerServiceGrpc.getCertifyMethod(),
                  CertifyRequest.newBuilder().addAllHosts(hosts).build(),
                  PeerCalls.within(TIMEOUT))
              .join()
              .getPem());
      return true;
    } catch (CompletionException | ConfigException e) {
      log.debug("{} gave no certificate: {}", peer.shortName(), e.toString());
      return false;
    }
  }

  private void install(String pem) {
    certificates.install(new NodeCertificate(self, pem));
  }
}
