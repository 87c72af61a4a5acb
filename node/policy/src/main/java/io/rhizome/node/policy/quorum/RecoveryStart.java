// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.origins.MeshVerifier;
import io.rhizome.node.policy.origins.RecoveryCatchUp;
import io.rhizome.node.policy.revocations.RevocationSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the policy with which a recovery begins: this node's or a peer's newer one, with the
 * replacements of operators that this node has learned. Thread-safe; does not block.
 */
public record RecoveryStart(
    QuorumMember quorum,
    MeshVerifier verifier,
    Supplier<RevocationSet> revocations,
    Function<NodeId, CompletionStage<PolicyImage>> fetch)
    implements PolicyRecoveryPort.Order {
  @Override
  public CompletionStage<Long> recover(
      EpochStatement order, boolean force, @Nullable NodeId newerFrom) {
    CompletionStage<PolicyImage> newer =
        newerFrom == null
            ? CompletableFuture.completedFuture(PolicyImage.EMPTY)
            : fetch
                .apply(newerFrom)
                .thenCompose(offered -> verify(order, offered))
                .exceptionallyCompose(failure -> refuse(newerFrom, failure));
    return newer.thenCompose(taken ->
        quorum.recover(
            order,
            force,
            own ->
                revocations
                    .get()
                    .replaceOperators(
                        taken.snapshot().version() > own.snapshot().version() ? taken : own)));
  }

  private CompletionStage<PolicyImage> verify(EpochStatement order, PolicyImage offered) {
    try {
      if (offered.snapshot().version() == 0) {
        throw new PolicyException(
            PolicyException.Code.DENIED, "it gives its policy only to a node that may vote");
      }
      // The order's number is the operator's word that the epoch before it exists.
      return CompletableFuture.completedFuture(
          RecoveryCatchUp.merge(
              quorum.store().image(), offered, verifier.inEpoch(order.number() - 1)));
    } catch (PolicyException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static CompletionStage<PolicyImage> refuse(NodeId peer, Throwable failure) {
    return CompletableFuture.failedFuture(
        new PolicyException(
            PolicyException.Code.FAILED,
            "the newer policy of node %s is not taken: %s; nothing has changed, so try again, recover --from that node, or pass --lose-newer"
                .formatted(peer.shortName(), PolicyException.cause(failure).getMessage()),
            failure));
  }
}
