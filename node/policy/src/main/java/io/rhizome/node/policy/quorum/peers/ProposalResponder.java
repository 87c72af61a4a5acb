// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.resources.PolicyErrors;
import io.rhizome.v1.ProposeRequest;
import io.rhizome.v1.ProposeResponse;

/** Submits a client's or peer's proposal and sends the gRPC response. */
public final class ProposalResponder {
  private ProposalResponder() {}

  /** A precondition for submitting a proposal. */
  @FunctionalInterface
  public interface Check {
    /** Throws if the proposal must be rejected. */
    void check(Proposal proposal) throws PolicyException;
  }

  /** Proposes and answers. Does not block. */
  public static void answer(
      PolicyStore store,
      Check check,
      ProposeRequest request,
      StreamObserver<ProposeResponse> observer) {
    Proposal proposal;
    try {
      proposal = PolicyCodec.proposal(request.getProposal().toByteArray());
      check.check(proposal);
    } catch (PolicyException e) {
      observer.onError(PolicyErrors.toStatus(e));
      return;
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
      return;
    }
    var _ =
        store
            .propose(proposal)
            .whenComplete((version, failure) -> {
              if (failure != null) {
                observer.onError(PolicyErrors.toStatus(failure));
              } else {
                observer.onNext(ProposeResponse.newBuilder().setVersion(version).build());
                observer.onCompleted();
              }
            });
  }
}
