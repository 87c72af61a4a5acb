// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.OpenSessionRequest;
import io.atomix.protocols.raft.protocol.OpenSessionResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.node.policy.raft.disk.LogForce;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Authorizes each proposal before a voter forwards it or the leader appends it. Also adds the
 * version of the decision rules, which appears in the log but not on the wire.
 */
final class CommandGuard implements RaftInterceptor {
  private final ProposalGuard guard;
  private final Supplier<PolicySnapshot> policy;
  private final LogForce log;

  CommandGuard(ProposalGuard guard, Supplier<PolicySnapshot> policy, LogForce log) {
    this.guard = guard;
    this.policy = policy;
    this.log = log;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onSend(RaftRpc.COMMAND, this::sendCommand);
    dispatcher.onReceive(RaftRpc.COMMAND, this::receiveCommand);
    dispatcher.onReceive(RaftRpc.OPEN_SESSION, this::receiveOpenSession);
  }

  private CompletableFuture<CommandResponse> receiveCommand(
      CommandRequest request, Next<CommandRequest, CommandResponse> next) {
    try {
      log.checkRoom();
      check(request.operation());
    } catch (PolicyException e) {
      return refused(e.code(), e);
    } catch (IllegalArgumentException e) {
      return refused(PolicyException.Code.INVALID, e);
    } catch (IllegalStateException e) {
      return CompletableFuture.failedFuture(e); // Another voter may lead soon.
    }
    return next.apply(renamed(request, PolicyReplica.PROPOSE, PolicyReplica.PROPOSE_BY_RULES_1));
  }

  /** Removes the rules version from a proposal that is forwarded to the leader. */
  private CompletableFuture<CommandResponse> sendCommand(
      MemberId to, CommandRequest request, Next<CommandRequest, CommandResponse> next) {
    return next.apply(renamed(request, PolicyReplica.PROPOSE_BY_RULES_1, PolicyReplica.PROPOSE));
  }

  private static CommandRequest renamed(CommandRequest request, OperationId from, OperationId to) {
    return request.operation().id().equals(from)
        ? CommandRequest.builder()
            .withSession(request.session())
            .withSequence(request.sequenceNumber())
            .withOperation(PrimitiveOperation.operation(to, request.operation().value()))
            .build()
        : request;
  }

  /** Checks disk space, because opening a session also writes a log entry. */
  private CompletableFuture<OpenSessionResponse> receiveOpenSession(
      OpenSessionRequest request, Next<OpenSessionRequest, OpenSessionResponse> next) {
    try {
      log.checkRoom();
    } catch (IllegalStateException e) {
      return CompletableFuture.failedFuture(e);
    }
    return next.apply(request);
  }

  /** {@link SenderAuthorization} has already checked that a restore comes from this node. */
  private void check(PrimitiveOperation operation) throws PolicyException {
    if (operation.id().equals(PolicyReplica.PROPOSE)) {
      guard.check(policy.get(), PolicyCodec.proposal(operation.value()));
    } else if (!operation.id().equals(PolicyReplica.RESTORE)) {
      throw new IllegalArgumentException("unknown operation");
    }
  }

  private static CompletableFuture<CommandResponse> refused(
      PolicyException.Code code, Exception why) {
    return CompletableFuture.completedFuture(
        CommandResponse.builder()
            .withStatus(RaftResponse.Status.ERROR)
            .withError(RaftError.Type.APPLICATION_ERROR, code + " " + why.getMessage())
            .build());
  }
}
