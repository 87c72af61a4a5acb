// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.IntroduceRequest;
import io.rhizome.mesh.v1.IntroduceResponse;
import io.rhizome.mesh.v1.IntroductionServiceGrpc;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.EnrolledPeerInterceptor;
import io.rhizome.node.policy.origins.FarEnrollments;
import java.util.HashSet;
import java.util.Set;

/** Serves {@code rhizome.mesh.v1.IntroductionService}. Verifies signatures, so it may block. */
final class IntroductionService extends IntroductionServiceGrpc.IntroductionServiceImplBase {
  private final FarEnrollments enrollments;
  private final EnrolledMembers enrolled;

  IntroductionService(FarEnrollments enrollments, EnrolledMembers enrolled) {
    this.enrollments = enrollments;
    this.enrolled = enrolled;
  }

  @Override
  public void introduce(IntroduceRequest request, StreamObserver<IntroduceResponse> observer) {
    NodeId caller = CallingPeer.KEY.get();
    if (request.hasOwn() && !enrollments.keptNodes().contains(caller)) {
      enrollments.learnCaller(caller, request.getOwn());
    }
    if (!enrolled.isNode(caller)) {
      observer.onError(EnrolledPeerInterceptor.refusal(caller).asException());
      return;
    }
    Set<Long> known = new HashSet<>(request.getKnownList());
    observer.onNext(
        IntroduceResponse.newBuilder()
            .addAllEnrollments(
                enrollments.passOn(node ->
                    !request.getKnowsAll()
                        && !node.equals(caller)
                        && !known.contains(node.prefix())))
            .build());
    observer.onCompleted();
  }
}
