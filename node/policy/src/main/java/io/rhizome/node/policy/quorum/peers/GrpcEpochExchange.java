// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AcquaintRequest;
import io.rhizome.mesh.v1.AcquaintResponse;
import io.rhizome.mesh.v1.AcquaintanceServiceGrpc;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Exchanges epochs with other nodes, as the client of {@link EpochExchangeService}. */
public final class GrpcEpochExchange {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration FETCH_TIMEOUT = Duration.ofMinutes(5);
  private static final int MAX_VOTERS = 16;

  private final PeerCalls calls;
  private final Epochs epochs;
  private final Executor threads;

  /**
   * Creates the client.
   *
   * @param threads processes responses, which may block
   */
  public GrpcEpochExchange(PeerCalls calls, Epochs epochs, Executor threads) {
    this.calls = calls;
    this.epochs = epochs;
    this.threads = threads;
  }

  /** Exchanges epochs with a node. Fails with an {@link IOException} if it does not respond. */
  public CompletionStage<PeerPolicy> ask(NodeId node) {
    AcquaintRequest request =
        AcquaintRequest.newBuilder().setEpoch(ByteString.copyFrom(epochs.encoded())).build();
    return PeerCalls.convert(
        calls.call(
            node,
            AcquaintanceServiceGrpc.getAcquaintMethod(),
            request,
            PeerCalls.within(TIMEOUT).withExecutor(threads)),
        this::decode,
        error -> new IOException(String.valueOf(error.getMessage()), error));
  }

  /** Fetches a node's policy, unverified. */
  public CompletionStage<PolicyImage> fetchPolicy(NodeId node) {
    return calls
        .call(
            node,
            AcquaintanceServiceGrpc.getAcquaintMethod(),
            AcquaintRequest.newBuilder().setWithPolicy(true).build(),
            PeerCalls.within(FETCH_TIMEOUT).withMaxInboundMessageSize(PolicyLimits.MAX_IMAGE_BYTES))
        .thenApplyAsync(answer -> PolicyCodec.image(answer.getPolicy().toByteArray()), threads);
  }

  private PeerPolicy decode(AcquaintResponse response) throws IOException {
    epochs.learnEpoch(response.getEpoch().toByteArray());
    SortedSet<NodeId> voters = new TreeSet<>();
    try {
      response.getVotersList().stream()
          .limit(MAX_VOTERS)
          .forEach(id -> voters.add(NodeId.of(id.toByteArray())));
    } catch (IllegalArgumentException e) {
      throw new IOException("the peer sent a malformed response", e);
    }
    return new PeerPolicy(voters, response.getVersion());
  }
}
