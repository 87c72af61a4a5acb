// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ReleaseTermRequest;
import io.rhizome.mesh.v1.ReleaseTermResponse;
import io.rhizome.mesh.v1.TermPeerServiceGrpc;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.mesh.identity.OwnCertificate.WantedTerm;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.certificates.PortCertificates;
import io.rhizome.text.ConfigException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the terms of this node's hosts from its renewers, and releases those of other nodes. Only
 * admitted nodes reach the service, so a revocation ends the renewals. Blocks.
 */
final class TermRenewal extends TermPeerServiceGrpc.TermPeerServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(TermRenewal.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final TrustContext node;
  private final PortCertificates certificates;
  private final CertificateRequests<Need> requests = new CertificateRequests<>(this::request);

  /** The day makes a node ask again daily if it has no clock. */
  private record Need(WantedTerm term, long day) {}

  TermRenewal(TrustContext node, PortCertificates certificates) {
    this.node = node;
    this.certificates = certificates;
    certificates.watchRenewers(
        id -> node.enrolled().isNode(id) || node.enrolled().current().mayBeFarNode(id));
  }

  PeerService service() {
    return PeerService.of(this).blockingOn(node.blocking());
  }

  void tick() {
    long now = node.runtime().nanos();
    certificates
        .wantedTerm()
        .ifPresentOrElse(
            term ->
                requests.tick(
                    now, new Need(term, TimeUnit.MILLISECONDS.toDays(node.runtime().wallMillis()))),
            requests::reset);
  }

  private boolean request(Need need) {
    ReleaseTermRequest.Builder request =
        ReleaseTermRequest.newBuilder().setPem(Pem.certificate(need.term().issued()));
    if (need.term().number() >= 0) {
      request.setTimeMillis(node.runtime().wallMillis());
    }
    return certificates.renewTerm(need.term(), renewer -> ask(renewer, request.build()));
  }

  private Optional<String> ask(NodeId renewer, ReleaseTermRequest request) {
    try {
      ReleaseTermResponse response =
          renewer.equals(node.id())
              ? release(renewer, request)
              : node.peers()
                  .call(
                      renewer,
                      TermPeerServiceGrpc.getReleaseTermMethod(),
                      request,
                      PeerCalls.within(TIMEOUT))
                  .join();
      return Optional.of(response.getPem());
    } catch (CompletionException | StatusException e) {
      log.debug("{} released no term: {}", renewer.shortName(), e.toString());
      return Optional.empty();
    }
  }

  @Override
  public void releaseTerm(
      ReleaseTermRequest request, StreamObserver<ReleaseTermResponse> observer) {
    try {
      observer.onNext(release(CallingPeer.KEY.get(), request));
      observer.onCompleted();
    } catch (StatusException e) {
      observer.onError(e);
    }
  }

  private ReleaseTermResponse release(NodeId owner, ReleaseTermRequest request)
      throws StatusException {
    Instant time =
        request.hasTimeMillis() ? Instant.ofEpochMilli(request.getTimeMillis()) : Instant.MAX;
    try {
      if (request.getPem().length() > NodeCertificate.MAX_CHARACTERS) {
        throw new GeneralSecurityException("it is too long");
      }
      return certificates
          .releaseTerm(new NodeCertificate(owner, request.getPem()), time)
          .map(pem -> ReleaseTermResponse.newBuilder().setPem(pem).build())
          .orElseThrow(
              () -> Status.UNAVAILABLE.withDescription("this node doubts its clock").asException());
    } catch (GeneralSecurityException | ConfigException e) {
      throw Status.INVALID_ARGUMENT
          .withDescription("this node cannot renew that certificate: " + e.getMessage())
          .asException();
    }
  }
}
