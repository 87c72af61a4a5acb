// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.BeginPairingRequest;
import io.rhizome.mesh.v1.BeginPairingResponse;
import io.rhizome.mesh.v1.FinishPairingRequest;
import io.rhizome.mesh.v1.FinishPairingResponse;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.PairingExchangeServiceGrpc;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.mesh.v1.PairingRefusal;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.bouncycastle.crypto.CryptoException;

/**
 * The node's side of the exchange, which is open to strangers. Only an attempt that a code has
 * counted causes any computing, and that runs off the event loop. Does not block.
 */
final class ExchangeService extends PairingExchangeServiceGrpc.PairingExchangeServiceImplBase {
  /** Ends before the caller's deadline, so that the caller learns the reason. */
  private static final Duration COMMIT_LIMIT = Duration.ofSeconds(10);

  /**
   * The facts about this node that a paired machine gets.
   *
   * @param apiAddress the public gRPC port, in the form that commands accept
   * @param otherSeeds further nodes through which the machine can join
   */
  record Host(String apiAddress, boolean servesOnlyLoopback, List<JoinSeed> otherSeeds) {}

  private final NodeId self;
  private final PairingCodes codes;
  private final PolicyStore policy;
  private final Supplier<Host> host;
  private final EventSink events;
  private final NodeRuntime runtime;
  private final Executor blocking;

  ExchangeService(
      NodeId self,
      PairingCodes codes,
      PolicyStore policy,
      Supplier<Host> host,
      EventSink events,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.codes = codes;
    this.policy = policy;
    this.host = host;
    this.events = events;
    this.runtime = runtime;
    this.blocking = blocking;
  }

  @Override
  public void begin(BeginPairingRequest request, StreamObserver<BeginPairingResponse> observer) {
    UnaryResponses.send(begin(CallingPeer.KEY.get(), request), observer);
  }

  CompletableFuture<BeginPairingResponse> begin(NodeId key, BeginPairingRequest request) {
    if (!List.of(PairingPurpose.JOIN, PairingPurpose.CONNECT).contains(request.getPurpose())) {
      return CompletableFuture.failedFuture(invalid("purpose: expected JOIN or CONNECT"));
    }
    OpenCode.Caller caller = new OpenCode.Caller(key, request.getPurpose());
    OpenCode open = codes.find(request.getCodeId()).orElse(null);
    PairingRefusal refusal =
        open == null ? PairingRefusal.CODE_UNKNOWN : open.begin(caller, codes.now());
    if (open == null || refusal != PairingRefusal.NOT_REFUSED) {
      return CompletableFuture.completedFuture(
          BeginPairingResponse.newBuilder().setRefusal(refusal).build());
    }
    return CompletableFuture.supplyAsync(
        () -> answerRound1(open, caller, request.getRound1List()), blocking);
  }

  private BeginPairingResponse answerRound1(
      OpenCode open, OpenCode.Caller caller, List<ByteString> round1) {
    KeyExchange exchange = new KeyExchange(KeyExchange.nodeId(self), open.code);
    BeginPairingResponse.Builder response =
        BeginPairingResponse.newBuilder().addAllRound1(exchange.createRound1());
    try {
      response.addAllRound2(
          exchange.answerRound1(KeyExchange.machineId(caller.key(), caller.purpose()), round1));
    } catch (CryptoException e) {
      throw invalid("round1: " + e.getMessage());
    }
    open.keep(new OpenCode.Attempt(caller, exchange));
    return response.setServesOnlyLoopback(host.get().servesOnlyLoopback()).build();
  }

  private static RuntimeException invalid(String description) {
    return Status.INVALID_ARGUMENT.withDescription(description).asRuntimeException();
  }

  @Override
  public void finish(FinishPairingRequest request, StreamObserver<FinishPairingResponse> observer) {
    UnaryResponses.send(finish(CallingPeer.KEY.get(), request), observer);
  }

  CompletableFuture<FinishPairingResponse> finish(NodeId key, FinishPairingRequest request) {
    OpenCode open = codes.find(request.getCodeId()).orElse(null);
    if (open == null) {
      return refuse(PairingRefusal.CODE_UNKNOWN);
    }
    OpenCode.Attempt attempt = open.takeGuess(key, codes.now()).orElse(null);
    if (attempt == null) {
      PairingRefusal refusal = open.refusal(key, codes.now());
      return refusal == PairingRefusal.NOT_REFUSED
          ? CompletableFuture.failedFuture(invalid("call Begin first"))
          : refuse(refusal);
    }
    return CompletableFuture.completedFuture(attempt)
        .thenComposeAsync(taken -> testGuess(open, taken, request), blocking);
  }

  private static CompletableFuture<FinishPairingResponse> refuse(PairingRefusal refusal) {
    return CompletableFuture.completedFuture(
        FinishPairingResponse.newBuilder().setRefusal(refusal).build());
  }

  private CompletableFuture<FinishPairingResponse> testGuess(
      OpenCode open, OpenCode.Attempt attempt, FinishPairingRequest request) {
    FinishPairingResponse.Builder response = FinishPairingResponse.newBuilder();
    try {
      response.setRound3(attempt.exchange().answerRound2(request.getRound2List()));
      attempt.exchange().verifyRound3(request.getRound3());
    } catch (CryptoException e) {
      open.onGuess(false);
      record("pairing-refused", open, "A wrong guess has ended a pairing code.");
      return refuse(PairingRefusal.CODE_WRONG);
    }
    open.onGuess(true);
    PairingPurpose purpose = attempt.caller().purpose();
    // The copy keeps the time-out from completing the store's own future.
    CompletableFuture<Long> committed =
        open.offer.commit(purpose, policy).toCompletableFuture().copy();
    return runtime
        .orTimeout(committed, COMMIT_LIMIT)
        .handle((version, failure) ->
            failure == null
                ? grant(open, purpose, request.getMachine(), response)
                : response.setFailure(explain(failure)).build());
  }

  private FinishPairingResponse grant(
      OpenCode open, PairingPurpose purpose, String name, FinishPairingResponse.Builder response) {
    String machine = name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}") ? name : "a machine";
    open.onGranted(purpose, machine);
    if (purpose == PairingPurpose.JOIN) {
      record("paired", open, "A pairing code has given %s a join token.".formatted(machine));
      return response.setToken(open.offer.joinToken().addAllSeeds(host.get().otherSeeds())).build();
    }
    record(
        "paired",
        open,
        "A pairing code has given %s the API key %s.".formatted(machine, open.offer.keyId()));
    return response.setApiKey(open.offer.apiKey()).setApiAddress(host.get().apiAddress()).build();
  }

  private void record(String kind, OpenCode open, String text) {
    events.record(kind, open.code.id(), "", text, open.offer.keyId());
  }

  private static String explain(Throwable failure) {
    if (PolicyException.cause(failure) instanceof PolicyException refused) {
      if (refused.code() == PolicyException.Code.DENIED) {
        return "the voters refuse the operator who made the code (%s); a current operator makes another with: `rhizome pair`"
            .formatted(refused.getMessage());
      }
      if (refused.code() == PolicyException.Code.INVALID
          || refused.code() == PolicyException.Code.CONFLICT) {
        return refused.getMessage() + "; make another code with: `rhizome pair`";
      }
    }
    return "the mesh cannot change its policy now; follow `rhizome status` on the machine that made the code, and then run this command again";
  }
}
