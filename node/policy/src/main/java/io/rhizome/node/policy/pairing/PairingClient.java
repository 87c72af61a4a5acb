// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.BeginPairingRequest;
import io.rhizome.mesh.v1.BeginPairingResponse;
import io.rhizome.mesh.v1.FinishPairingRequest;
import io.rhizome.mesh.v1.FinishPairingResponse;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.mesh.v1.PairingExchangeServiceGrpc;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.mesh.v1.PairingRefusal;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.join.AddressCalls;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bouncycastle.crypto.CryptoException;

/**
 * The side of the machine that redeems a code. It may begin with many nodes, but finishes with only
 * one, because that gives the node a guess. Nothing that a node sends is shown to the user until
 * the node has proved the code. Thread-safe.
 */
public final class PairingClient {
  private static final String NEXT_CODE = "; make another with: `rhizome pair`";

  private final NodeId self;
  private final MeshTls tls;
  private final PairingCode code;
  private final PairingPurpose purpose;
  private final Tunnels tunnels;
  private final EventLoops loops;
  private final AddressCalls strangers;
  private final AtomicBoolean guessGiven = new AtomicBoolean();

  /** A node's answer to the first round. The node has proved nothing yet. */
  public static final class Begun {
    private final Endpoint address;
    private final AddressCalls.Answer<BeginPairingResponse> answer;
    private final KeyExchange exchange;

    private Begun(
        Endpoint address, AddressCalls.Answer<BeginPairingResponse> answer, KeyExchange exchange) {
      this.address = address;
      this.answer = answer;
      this.exchange = exchange;
    }

    /** Returns whether the node claims to have made the code, which may have ended. */
    public boolean knowsCode() {
      return answer.message().getRefusal() != PairingRefusal.CODE_UNKNOWN;
    }
  }

  /** The grant of a node, after both sides have proved the code. */
  public record Grant(Endpoint address, NodeId node, FinishPairingResponse response) {
    /** The token, whose first seed is the node at the address that has just worked. */
    public JoinToken token() {
      return response.getToken().toBuilder()
          .addSeeds(
              0,
              JoinSeed.newBuilder()
                  .setAddress(address.toString())
                  .setNode(ByteString.copyFrom(node.bytes())))
          .build();
    }

    /** The node's gRPC port. If it shows the node's key, the host is the one that has worked. */
    public NodeAddress entry() {
      NodeAddress told = NodeAddress.parse(response.getApiAddress());
      return told.transport() == NodeAddress.Transport.TLS && told.key() == null
          ? told
          : new NodeAddress(
              new Endpoint(address.host(), told.endpoint().port()), told.transport(), told.key());
    }

    /** Omits the secrets, so the result is safe to log. */
    @Override
    public String toString() {
      return "the grant of " + address;
    }
  }

  /**
   * Creates a client for one use of a code.
   *
   * @param self the TLS key; the same key may repeat an interrupted pairing
   */
  public PairingClient(
      Identity self, PairingCode code, PairingPurpose purpose, Tunnels tunnels, EventLoops loops)
      throws IOException {
    this.self = self.nodeId();
    this.tls = new MeshTls(self, Enrollments.NONE);
    this.code = code;
    this.purpose = purpose;
    this.tunnels = tunnels;
    this.loops = loops;
    this.strangers = new AddressCalls(loops, tls.clientOfStrangers(), tunnels);
  }

  /** Sends the first round to a mesh port. That reveals only the code's id. */
  public CompletableFuture<Begun> begin(Endpoint address) {
    KeyExchange exchange = new KeyExchange(KeyExchange.machineId(self, purpose), code);
    BeginPairingRequest request =
        BeginPairingRequest.newBuilder()
            .setCodeId(code.id())
            .setPurpose(purpose)
            .addAllRound1(exchange.createRound1())
            .build();
    return strangers
        .call(address, PairingExchangeServiceGrpc.getBeginMethod(), request)
        .thenApply(answer -> new Begun(address, answer, exchange));
  }

  /**
   * Completes the exchange with one node. Blocks.
   *
   * @param machine this machine's name, for the operator
   * @throws IOException with the reason and the remedy
   */
  public Grant finish(Begun begun, String machine) throws IOException, InterruptedException {
    BeginPairingResponse first = begun.answer.message();
    requireAccepted(first.getRefusal(), begun.address);
    if (purpose == PairingPurpose.CONNECT
        && first.getServesOnlyLoopback()
        && !NodeAddress.isLoopback(begun.address.host())) {
      throw new IOException(
          "the node at %s has no client ports with TLS for other machines; set its api.bind and http.bind to auto, or make the code on another node"
              .formatted(begun.address));
    }
    if (guessGiven.getAndSet(true)) {
      throw new IllegalStateException("a second exchange would give a second guess");
    }
    NodeId node = begun.answer.peer();
    try {
      FinishPairingRequest request =
          FinishPairingRequest.newBuilder()
              .setCodeId(code.id())
              .setMachine(machine)
              .addAllRound2(
                  begun.exchange.answerRound1(KeyExchange.nodeId(node), first.getRound1List()))
              .setRound3(begun.exchange.answerRound2(first.getRound2List()))
              .build();
      FinishPairingResponse response =
          new AddressCalls(loops, tls.client(node), tunnels)
              .call(begun.address, PairingExchangeServiceGrpc.getFinishMethod(), request)
              .get()
              .message();
      requireAccepted(response.getRefusal(), begun.address);
      begun.exchange.verifyRound3(response.getRound3());
      if (!response.getFailure().isEmpty()) {
        throw new IOException("the code is right, but " + response.getFailure());
      }
      return new Grant(begun.address, node, response);
    } catch (CryptoException e) {
      throw new IOException(
          "%s claims to have made the code, but cannot prove it, and may be an impostor; do not use this code again%s"
              .formatted(begun.address, NEXT_CODE),
          e);
    } catch (ExecutionException e) {
      // An impostor can test its guess and then hang up, so a repetition would give it another.
      throw new IOException(
          "the exchange with %s broke off (%s) before that node proved the code; do not use this code again%s"
              .formatted(begun.address, Status.fromThrowable(e).getCode(), NEXT_CODE),
          e);
    }
  }

  private static void requireAccepted(PairingRefusal refusal, Endpoint node) throws IOException {
    String reason =
        switch (refusal) {
          case NOT_REFUSED -> "";
          case CODE_USED -> "the code has been used, and works only once";
          case CODE_EXPIRED ->
              "the code has expired, after %d minutes, or was withdrawn"
                  .formatted(OpenCode.LIFETIME.toMinutes());
          case CODE_SPOILED -> "the code has ended, because somebody tried to guess it";
          case CODE_WRONG -> "the code is wrong, and a code allows only one guess";
          case CODE_UNKNOWN, UNRECOGNIZED ->
              "the node at %s has not made this code, or has restarted since".formatted(node);
        };
    if (!reason.isEmpty()) {
      throw new IOException(reason + NEXT_CODE);
    }
  }
}
