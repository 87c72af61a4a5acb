// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.origins.RevokedCredentials;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Policy for the proposals that enter the mesh at this node. It refuses those that rest on a
 * revoked credential. If the voters do not commit an operator's revocation that this node's own
 * policy allows, the revocation joins the node's {@link Revocations} all the same. Thread-safe.
 *
 * @param rules the rules that a leader applies
 * @param addFarNodes adds the enrollments that a leaf has learned, so that it can revoke those
 *     nodes
 * @param delayed gives threads that may block, and that run a task after a time
 */
public record RevokingStore(
    NodeId self,
    PolicyStore store,
    Revocations revocations,
    ProposalGuard rules,
    PolicyVerifier verifier,
    UnaryOperator<PolicyImage> addFarNodes,
    Function<Duration, Executor> delayed)
    implements PolicyStore {
  /** An honest refusal follows from a change that reaches this node within this time. */
  private static final Duration REFUSAL_DELAY = Duration.ofSeconds(5);

  @Override
  public CompletionStage<Long> propose(Proposal proposal) {
    try {
      revocations.check(proposal);
      UnprotectedPolicy.check(snapshot(), proposal);
    } catch (PolicyException e) {
      return CompletableFuture.failedFuture(e);
    }
    CompletionStage<Long> proposed =
        proposal.changes().stream().anyMatch(RevokingStore::isMeshKey) && isAllowed(proposal)
            ? commitMissing().thenCompose(done -> proposeMeshKey(proposal))
            : store.propose(proposal);
    return proposed.exceptionallyCompose(failure ->
        mayHold(proposal)
            ? onFailure(proposal, failure)
            : CompletableFuture.failedFuture(explain(failure)));
  }

  /**
   * Proposes the revocations that policy lacks again, one by one, unless they change anything else.
   * A new mesh key waits for this, or the revoked nodes could receive it.
   *
   * @return false if one may still be committed by another attempt; never fails
   */
  public CompletionStage<Boolean> commitMissing() {
    CompletionStage<Boolean> decided = CompletableFuture.completedFuture(true);
    for (Origin origin : revocations.current().missingFrom(snapshot())) {
      if (RevokedCredentials.onlyRevokes(origin.proposal())) {
        decided =
            decided.thenComposeAsync(
                goesOn ->
                    goesOn
                        ? store
                            .propose(origin.proposal())
                            .handle((version, failure) -> failure == null || isRefusal(failure))
                        : CompletableFuture.completedFuture(false),
                delayed.apply(Duration.ZERO));
      }
    }
    return decided;
  }

  /**
   * A node that policy still enrolls could get the new key from a peer that lacks its revocation.
   */
  private CompletionStage<Long> proposeMeshKey(Proposal proposal) {
    PolicySnapshot policy = snapshot();
    Set<ResourceKey> revoked = RevokedCredentials.of(proposal);
    boolean enrollsRevokedNode =
        policy.list(EnrollmentKind.NODE.text()).keySet().stream()
            .anyMatch(node ->
                revocations.current().ends(node)
                    && !revoked.contains(EnrollmentKind.REVOKED.key(node.name())));
    return enrollsRevokedNode
        ? CompletableFuture.failedFuture(
            new PolicyException(
                Code.FAILED,
                "policy still lists a revoked node, which could get a new mesh key"
                    + adviseRecovery()
                        .orElse(
                            "; once a majority of the voters is in reach, run: `rhizome policy reconcile`")))
        : store.propose(proposal);
  }

  private static boolean isMeshKey(Change change) {
    return change.key().equals(EnrollmentKind.MESH_KEY.only());
  }

  /**
   * Other changes must not take effect in part. A node that is revoked could spread nothing. The
   * end of an upgrade is not urgent, and only the voters can order it against an undo.
   */
  private boolean mayHold(Proposal proposal) {
    Set<ResourceKey> revoked = RevokedCredentials.of(proposal);
    return proposal.proof().by() == Proof.By.OPERATOR
        && !revoked.isEmpty()
        && !revoked.contains(PolicySnapshot.UPGRADE_FINISHED)
        && !revoked.contains(EnrollmentKind.REVOKED.key(self))
        && proposal.changes().stream()
            .allMatch(change -> RevokedCredentials.isPartOfRevocation(change) || isMeshKey(change));
  }

  private static boolean isRefusal(Throwable failure) {
    return PolicyException.cause(failure) instanceof PolicyException failed
        && (failed.code() == Code.INVALID
            || failed.code() == Code.DENIED
            || failed.code() == Code.CONFLICT);
  }

  /** A stolen leader could refuse its own revocation, so this node decides for itself too. */
  private CompletionStage<Long> onFailure(Proposal proposal, Throwable failure) {
    Throwable cause = PolicyException.cause(failure);
    return CompletableFuture.supplyAsync(() -> decide(proposal), delayed.apply(Duration.ZERO))
        .thenCompose(origin ->
            origin.isPresent() && isRefusal(cause)
                ? CompletableFuture.supplyAsync(
                    () -> decide(proposal), delayed.apply(REFUSAL_DELAY))
                : CompletableFuture.completedFuture(origin))
        .thenCompose(origin ->
            CompletableFuture.failedFuture(
                origin
                    .map(revocations::hold)
                    .filter(outcome -> outcome != Revocations.Outcome.REFUSED)
                    .<Throwable>map(outcome -> pending(proposal, outcome, cause))
                    .orElse(cause)));
  }

  /**
   * Returns the proposal's origin if a leader with this node's policy would commit it, or would
   * have before a new key. {@link Revocations} verifies it.
   */
  private Optional<Origin> decide(Proposal proposal) {
    PolicyImage own = addFarNodes.apply(image());
    if (isOvertakenByNewKey(own, proposal)) {
      return originOf(own, proposal);
    }
    if (!isAllowed(proposal)) {
      return Optional.empty();
    }
    Decision decision = new PolicyMachine(own).decide(proposal, 0, verifier);
    if (decision instanceof Decision.Commit commit) {
      return Optional.ofNullable(commit.record().origin());
    }
    // Whoever has filled policy must not be safe from revocation for that.
    return decision instanceof Decision.Refused refused && refused.code() == Code.INVALID
        ? originOf(own, proposal)
        : Optional.empty();
  }

  private Optional<Origin> originOf(PolicyImage own, Proposal proposal) {
    try {
      return verifier.originOf(own, proposal);
    } catch (IllegalArgumentException signerIsGone) {
      return Optional.empty();
    }
  }

  /** Returns whether a node that the proposal revokes has replaced its key. */
  private static boolean isOvertakenByNewKey(PolicyImage policy, Proposal proposal) {
    String node = EnrollmentKind.NODE.text();
    return RevokedCredentials.of(proposal).stream()
        .filter(credential -> credential.kind().equals(node))
        .map(credential -> policy.origins().get(EnrollmentKind.REVOKED.key(credential.name())))
        .filter(origin -> origin != null && origin.proposal().proof().by() == Proof.By.NODE)
        .flatMap(origin -> origin.proposal().changes().stream())
        .anyMatch(change -> change.body() != null && change.key().kind().equals(node));
  }

  private boolean isAllowed(Proposal proposal) {
    try {
      rules.check(addFarNodes.apply(image()).snapshot(), proposal);
      return true;
    } catch (PolicyException e) {
      return false;
    }
  }

  private PolicyException pending(Proposal proposal, Revocations.Outcome outcome, Throwable cause) {
    String why = PolicyException.withoutAdvice(String.valueOf(cause.getMessage()));
    boolean revokesMember =
        proposal.changes().stream()
            .map(change -> change.key().kind())
            .anyMatch(kind ->
                kind.equals(EnrollmentKind.NODE.text())
                    || kind.equals(EnrollmentKind.OPERATOR.text()));
    return new PolicyException(
        Code.UNKNOWN,
        "the revocation holds at this node%s and spreads to all that it meets, but its commit is pending: %s%s%s"
            .formatted(
                outcome == Revocations.Outcome.SAVED ? "" : " (in memory, since its disk fails)",
                why.replace(PolicyException.NOTHING_CHANGED, ""),
                adviseRecovery().orElse(""),
                revokesMember ? "; once a majority is back, run `rhizome mesh rotate-key`" : ""),
        cause);
  }

  /** Returns the end of an error's message if too many voters are revoked for any majority. */
  private Optional<String> adviseRecovery() {
    List<NodeId> voters = status().voters();
    Collection<String> revoked = revocations.current().revokedAmong(voters, snapshot()).values();
    return revoked.isEmpty() || voters.size() - revoked.size() > voters.size() / 2
        ? Optional.empty()
        : Optional.of(
            "; the voters have no majority without the revoked %s, so run the `policy recover` command that `rhizome policy status` names"
                .formatted(String.join(", ", revoked)));
  }

  /** Replaces the advice to wait for voters that cannot return. */
  private Throwable explain(Throwable failure) {
    if (PolicyException.cause(failure) instanceof PolicyException failed
        && (failed.code() == Code.NO_QUORUM || failed.code() == Code.UNKNOWN)) {
      String why = PolicyException.withoutAdvice(String.valueOf(failed.getMessage()));
      return adviseRecovery()
          .<Throwable>map(advice -> new PolicyException(failed.code(), why + advice, failed))
          .orElse(failure);
    }
    return failure;
  }

  @Override
  public PolicyImage image() {
    return store.image();
  }

  @Override
  public CompletionStage<PolicyImage> whole() {
    return store.whole();
  }

  @Override
  public CompletionStage<PolicySnapshot> snapshotWith(ResourceKey key) {
    return store.snapshotWith(key);
  }

  @Override
  public Runnable watch(long after, PolicyWatcher watcher) {
    return store.watch(after, watcher);
  }

  @Override
  public PolicyStatus status() {
    return store.status();
  }

  @Override
  public void close() {
    store.close();
  }
}
