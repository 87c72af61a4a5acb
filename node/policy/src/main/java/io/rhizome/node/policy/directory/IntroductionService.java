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
import java.util.function.BooleanSupplier;

/** Serves {@code rhizome.mesh.v1.IntroductionService}. Verifies signatures, so it may block. */
final class IntroductionService extends IntroductionServiceGrpc.IntroductionServiceImplBase {
  private final FarEnrollments enrollments;
  private final EnrolledMembers enrolled;
  private final BooleanSupplier isLeaf;

  IntroductionService(
      FarEnrollments enrollments, EnrolledMembers enrolled, BooleanSupplier isLeaf) {
    this.isLeaf = isLeaf;
    this.enrollments = enrollments;
    this.enrolled = enrolled;
  }

  @Override
  public void introduce(IntroduceRequest request, StreamObserver<IntroduceResponse> observer) {
    NodeId caller = CallingPeer.KEY.get();
    // A leaf that reaches the core has a directory again. If the core kept the enrollments of all
    // returning leaves, it would send them to each further one.
    boolean isNeeded = isLeaf.getAsBoolean() || !enrolled.isNode(caller);
    if (isNeeded && request.hasOwn() && !enrollments.keptNodes().contains(caller)) {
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
