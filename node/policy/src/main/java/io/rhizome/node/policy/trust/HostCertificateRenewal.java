// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ReleaseTermRequest;
import io.rhizome.mesh.v1.ReleaseTermResponse;
import io.rhizome.mesh.v1.TermPeerServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.mesh.identity.OwnCertificate.WantedCertificate;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.certificates.PortCertificates;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.text.ConfigException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches this node's host certificates from its renewers, and releases those of other nodes. Only
 * enrolled nodes reach the service, so a revocation ends the renewals. Blocks.
 */
final class HostCertificateRenewal extends TermPeerServiceGrpc.TermPeerServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(HostCertificateRenewal.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final NodeId self;
  private final PeerCalls peers;
  private final NodeRuntime runtime;
  private final Executor blocking;
  private final PortCertificates certificates;
  private final CertificateRequests<Need> requests = new CertificateRequests<>(this::request);

  /** The day makes a node ask again daily if it has no clock. */
  private record Need(WantedCertificate hostCertificate, long day) {}

  HostCertificateRenewal(
      NodeId self,
      PortCertificates certificates,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.peers = peers;
    this.runtime = runtime;
    this.blocking = blocking;
    this.certificates = certificates;
    certificates.watchRenewers(id -> enrolled.isNode(id) || enrolled.current().mayBeFarNode(id));
  }

  PeerService service() {
    return PeerService.of(this).blockingOn(blocking);
  }

  void tick() {
    long now = runtime.nanos();
    certificates
        .wantedHostCertificate()
        .ifPresentOrElse(
            hostCertificate ->
                requests.tick(
                    now,
                    new Need(hostCertificate, TimeUnit.MILLISECONDS.toDays(runtime.wallMillis()))),
            requests::reset);
  }

  private boolean request(Need need) {
    ReleaseTermRequest.Builder request =
        ReleaseTermRequest.newBuilder().setPem(Pem.certificate(need.hostCertificate().issued()));
    if (need.hostCertificate().number() >= 0) {
      request.setTimeMillis(runtime.wallMillis());
    }
    return certificates.renewHostCertificate(
        need.hostCertificate(), renewer -> ask(renewer, request.build()));
  }

  private Optional<String> ask(NodeId renewer, ReleaseTermRequest request) {
    try {
      ReleaseTermResponse response =
          renewer.equals(self)
              ? release(renewer, request)
              : peers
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
          .releaseHostCertificate(new NodeCertificate(owner, request.getPem()), time)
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
