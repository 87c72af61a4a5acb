// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FindVotersRequest;
import io.rhizome.mesh.v1.FindVotersResponse;
import io.rhizome.mesh.v1.GetMeshKeyRequest;
import io.rhizome.mesh.v1.GetMeshKeyResponse;
import io.rhizome.mesh.v1.JoinChallengeRequest;
import io.rhizome.mesh.v1.JoinChallengeResponse;
import io.rhizome.mesh.v1.JoinRequest;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.EnrolledPeerInterceptor;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.JoinDenial;
import io.rhizome.node.policy.enrollment.JoinHandler;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.resources.PolicyErrors;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.protocol.previous.PreviousMessages;
import java.security.PublicKey;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Enrolls new nodes, names the voters to enrolled ones, and tells revoked ones why. Callers are
 * identified by TLS, never by message fields. Does not block.
 */
public final class JoinService extends JoinServiceGrpc.JoinServiceImplBase {
  private final JoinHandler handler;
  private final PolicyEnrolledMembers enrolled;
  private final PolicyStore store;
  private final BooleanSupplier clientsOpen;
  private final boolean allowsUpgrades;
  private final VoterSearch voters;

  public JoinService(
      JoinHandler handler,
      PolicyEnrolledMembers enrolled,
      PolicyStore store,
      BooleanSupplier clientsOpen,
      boolean allowsUpgrades,
      VoterSearch voters) {
    this.voters = voters;
    this.clientsOpen = clientsOpen;
    this.allowsUpgrades = allowsUpgrades;
    this.handler = handler;
    this.enrolled = enrolled;
    this.store = store;
  }

  @Override
  public void challenge(
      JoinChallengeRequest request, StreamObserver<JoinChallengeResponse> observer) {
    observer.onNext(
        JoinChallengeResponse.newBuilder()
            .setNonce(ByteString.copyFrom(handler.challenge()))
            .build());
    observer.onCompleted();
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinResponse> observer) {
    PublicKey joiner;
    try {
      joiner = MeshTls.peerKey(CallingPeer.SESSION.get());
    } catch (SSLPeerUnverifiedException e) {
      observer.onError(Status.UNAUTHENTICATED.withDescription(e.getMessage()).asRuntimeException());
      return;
    }
    // Policy may still enroll this key, and the answer would then give it the mesh key.
    RevokedBody revoked =
        enrolled.current().revoked(NodeId.ofPublicKey(joiner.getEncoded())).orElse(null);
    if (revoked != null) {
      String why = "the key of '%s' was revoked; give it a new one".formatted(revoked.name());
      observer.onError(status(new PolicyException(PolicyException.Code.DENIED, why)));
      return;
    }
    var _ =
        handler
            .join(joiner, request)
            .thenCompose(joined ->
                voters.enrollments().encodeForJoiner(NodeId.ofPublicKey(joiner.getEncoded())))
            .whenComplete((enrollments, failure) -> {
              if (failure != null) {
                observer.onError(status(failure));
              } else {
                observer.onNext(joinResponse(enrollments));
                observer.onCompleted();
              }
            });
  }

  private static StatusRuntimeException status(Throwable failure) {
    Throwable cause = PolicyException.cause(failure);
    if (cause instanceof JoinDenial denial) {
      Metadata trailers = new Metadata();
      trailers.put(Reasons.KEY, Reasons.format(denial.code(), Set.of(denial.reason())));
      return Status.PERMISSION_DENIED
          .withDescription(denial.getMessage())
          .asRuntimeException(trailers);
    }
    return cause instanceof StatusRuntimeException status ? status : PolicyErrors.toStatus(cause);
  }

  private JoinResponse joinResponse(byte[] enrollments) {
    JoinResponse.Builder joinResponse =
        PreviousMessages.joinResponse()
            .setEpoch(voters.epoch())
            .setClientsOpen(clientsOpen.getAsBoolean())
            .setAllowsUpgrades(allowsUpgrades)
            .setEnrollments(ByteString.copyFrom(enrollments));
    store.status().voters().forEach(id -> joinResponse.addVoters(ByteString.copyFrom(id.bytes())));
    return joinResponse.build();
  }

  @Override
  public void getMeshKey(GetMeshKeyRequest request, StreamObserver<GetMeshKeyResponse> observer) {
    NodeId caller = CallingPeer.KEY.get();
    Enrollments now = enrolled.current();
    Optional<String> revocation = now.revocation(caller);
    if (revocation.isPresent()) {
      observer.onError(RevocationClient.revoked(revocation.get()));
    } else if (now.isNode(caller)) {
      observer.onNext(PreviousMessages.meshKeyResponse());
      observer.onCompleted();
    } else {
      observer.onError(EnrolledPeerInterceptor.refusal(caller).asRuntimeException());
    }
  }

  @Override
  public void findVoters(FindVotersRequest request, StreamObserver<FindVotersResponse> observer) {
    NodeId caller = CallingPeer.KEY.get();
    Optional<String> revocation = enrolled.current().revocation(caller);
    if (enrolled.isNode(caller)) {
      observer.onNext(voters.answer(caller, request));
    } else if (revocation.isPresent()) {
      observer.onNext(voters.answerRevoked(caller, revocation.get()));
    } else {
      observer.onError(EnrolledPeerInterceptor.refusal(caller).asRuntimeException());
      return;
    }
    observer.onCompleted();
  }
}
