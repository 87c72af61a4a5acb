// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinRequest;
import io.rhizome.mesh.v1.JoinStatement;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.Nonces;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import java.security.PublicKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Enrolls a joining node by proposing its statement under its token. The voters decide whether the
 * token allows it. Thread-safe and non-blocking.
 */
public final class JoinHandler {
  private static final int MAX_AT_ONCE = 32;

  /** Bounds what strangers can make a leaf ask over its metered link. */
  private static final int MAX_LOOKUPS = 64;

  private static final Duration LOOKUP_PERIOD = Duration.ofMinutes(10);

  private static final int ATTEMPTS = 40;
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final NodeId self;
  private final PolicyStore store;
  private final Nonces nonces;
  private final NodeRuntime runtime;
  private final Executor blocking;
  private final AtomicInteger joining = new AtomicInteger();
  private long lookupPeriod;
  private int lookups;

  public JoinHandler(NodeId self, PolicyStore store, NodeRuntime runtime, Executor blocking) {
    this.blocking = blocking;
    this.self = self;
    this.store = store;
    this.runtime = runtime;
    this.nonces = new Nonces(runtime::nanos);
  }

  /** Issues the nonce for a join statement. */
  public byte[] challenge() {
    return nonces.issue();
  }

  /**
   * Enrolls a key. Completes once the store has acknowledged it, and so shows it. Fails with a
   * {@link PolicyException}, or with a gRPC status if the nonce is invalid.
   */
  public CompletionStage<Void> join(PublicKey joiner, JoinRequest request) {
    JoinStatement statement;
    try {
      statement = JoinStatement.parseFrom(request.getStatement());
    } catch (InvalidProtocolBufferException e) {
      return CompletableFuture.failedFuture(
          new PolicyException(Code.INVALID, "the statement is damaged", e));
    }
    byte[] nonce = statement.getNonce().toByteArray();
    Status status = nonces.check(nonce);
    if (status.isOk() && !Arrays.equals(statement.getSeed().toByteArray(), self.bytes())) {
      status = Status.UNAUTHENTICATED.withDescription("the statement is for another node");
    }
    if (!status.isOk()) {
      return CompletableFuture.failedFuture(status.asRuntimeException());
    }
    if (!request.getReadsFinalFormats() && store.snapshot().isUpgradeFinished()) {
      return refused(
          MeshRules.denied(
              "this mesh needs release 0.7 or newer; install that on this machine, and join again with the same token"));
    }
    if (isEnrolled(store.snapshot(), joiner)) {
      return enroll(joiner, statement, request);
    }
    if (store.snapshot().isExcerpt() && !takeLookup()) {
      return refused(
          new PolicyException(
              Code.NO_QUORUM,
              "too many nodes are joining through this leaf; try again in ten minutes, or use a token from the head office"));
    }
    return findEnrollment(joiner)
        .thenCompose(enrolled ->
            enrolled
                ? enroll(joiner, statement, request)
                : withToken(
                    request,
                    policy -> {
                      // Verify the token first, so that outsiders cannot fill the bounded set
                      // of used nonces.
                      var _ = signedToken(policy, request);
                      return enroll(joiner, statement, request);
                    }));
  }

  private synchronized boolean takeLookup() {
    long period = runtime.nanos() / LOOKUP_PERIOD.toNanos();
    if (period != lookupPeriod) {
      lookupPeriod = period;
      lookups = 0;
    }
    return ++lookups <= MAX_LOOKUPS;
  }

  @FunctionalInterface
  private interface Step {
    CompletionStage<Void> run(PolicySnapshot policy) throws PolicyException;
  }

  /**
   * Runs a step on a policy that has the request's token if it exists. A leaf asks a voter for it.
   */
  private CompletionStage<Void> withToken(JoinRequest request, Step step) {
    ResourceKey token;
    try {
      token = EnrollmentKind.TOKEN.key(request.getTokenId());
    } catch (IllegalArgumentException e) {
      return refused(e);
    }
    return store
        .snapshotWith(token)
        .thenCompose(policy -> {
          try {
            return step.run(policy);
          } catch (PolicyException | IllegalArgumentException e) {
            return refused(e);
          }
        });
  }

  private CompletionStage<Void> enroll(
      PublicKey joiner, JoinStatement statement, JoinRequest request) {
    Status status = nonces.consume(statement.getNonce().toByteArray());
    if (!status.isOk()) {
      return CompletableFuture.failedFuture(status.asRuntimeException());
    }
    if (joining.incrementAndGet() > MAX_AT_ONCE) {
      joining.decrementAndGet();
      return CompletableFuture.failedFuture(
          new PolicyException(
              Code.NO_QUORUM, "too many nodes are joining at once; try again in a moment"));
    }
    return attempt(joiner, statement, request, ATTEMPTS)
        .whenComplete((joined, failure) -> joining.decrementAndGet());
  }

  private static ResourceKey keyOf(PublicKey joiner) {
    return EnrollmentKind.NODE.key(NodeId.ofPublicKey(joiner.getEncoded()));
  }

  private static boolean isEnrolled(PolicySnapshot policy, PublicKey joiner) {
    return policy.resources().containsKey(keyOf(joiner));
  }

  /** A leaf that lacks far nodes asks a voter, because the joiner may be at another leaf. */
  private CompletionStage<Boolean> findEnrollment(PublicKey joiner) {
    PolicySnapshot own = store.snapshot();
    return own.lacksFarNodes() && !isEnrolled(own, joiner)
        ? store.snapshotWith(keyOf(joiner)).thenApply(policy -> isEnrolled(policy, joiner))
        : CompletableFuture.completedFuture(isEnrolled(own, joiner));
  }

  /** Returns the request's token from policy, after verifying its signature. */
  private static TokenBody signedToken(PolicySnapshot policy, JoinRequest request)
      throws PolicyException {
    TokenBody token = JoinRules.token(policy, EnrollmentKind.TOKEN.key(request.getTokenId()));
    JoinRules.requireSigned(
        token, request.getStatement().toByteArray(), request.getSignature().toByteArray());
    return token;
  }

  private CompletionStage<Void> attempt(
      PublicKey joiner, JoinStatement statement, JoinRequest request, int left) {
    // A joiner that is enrolled is retrying after a lost response.
    return findEnrollment(joiner)
        .thenCompose(enrolled ->
            enrolled
                ? CompletableFuture.completedFuture(null)
                : withToken(
                    request,
                    policy ->
                        propose(
                            proposal(policy, joiner, statement, request),
                            left > 1
                                ? () -> attempt(joiner, statement, request, left - 1)
                                : null)));
  }

  private CompletionStage<Void> propose(
      Proposal proposal, @Nullable Supplier<CompletionStage<Void>> retry) {
    return store
        .propose(proposal)
        .handle((joined, failure) -> failure)
        .thenCompose(failure -> {
          if (failure == null) {
            return CompletableFuture.completedFuture(null);
          }
          Throwable cause = PolicyException.cause(failure);
          boolean conflict =
              cause instanceof PolicyException refused && refused.code() == Code.CONFLICT;
          return conflict && retry != null
              ? CompletableFuture.runAsync(() -> {}, runtime.delayed(PAUSE))
                  .thenComposeAsync(paused -> retry.get(), blocking)
              : CompletableFuture.failedFuture(withReason(cause, proposal));
        });
  }

  /** The voters answer with words only, so this node finds the reason in its own policy. */
  private Throwable withReason(Throwable failure, Proposal proposal) {
    if (failure instanceof PolicyException refused && refused.code() == Code.DENIED) {
      Change entry = proposal.changes().get(0);
      try {
        EntryRules.checkPut(
            store.snapshot(), proposal, entry.key(), Objects.requireNonNull(entry.body()));
      } catch (PolicyException own) {
        return own;
      }
    }
    return failure;
  }

  private Proposal proposal(
      PolicySnapshot policy, PublicKey joiner, JoinStatement statement, JoinRequest request)
      throws PolicyException {

    ResourceKey tokenKey = EnrollmentKind.TOKEN.key(request.getTokenId());
    // Reject early what the voters would reject anyway.
    TokenBody body = signedToken(policy, request);
    JoinRules.requireUnused(body);
    NodeId id = NodeId.ofPublicKey(joiner.getEncoded());
    Roster.Entry entry =
        new Roster.Entry(
            statement.getName(),
            id,
            joiner,
            new TreeMap<>(statement.getLabelsMap()),
            body.rights());
    return new Proposal(
        ProposalId.random(runtime.entropy()),
        statement.getMesh(),
        policy.version(),
        List.of(
            Change.put(EnrollmentKind.NODE.key(id), EntryBody.of(entry), Change.ABSENT),
            Change.put(tokenKey, body.used().text(), JoinRules.version(policy, tokenKey))),
        new Proof(
            Proof.By.TOKEN,
            request.getTokenId(),
            Bytes.of(request.getStatement().toByteArray()),
            Bytes.of(request.getSignature().toByteArray())));
  }

  private static CompletionStage<Void> refused(Exception e) {
    return CompletableFuture.failedFuture(
        e instanceof PolicyException
            ? e
            : new PolicyException(Code.INVALID, String.valueOf(e.getMessage()), e));
  }
}
