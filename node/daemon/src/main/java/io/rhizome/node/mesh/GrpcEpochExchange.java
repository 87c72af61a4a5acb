// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AcquaintRequest;
import io.rhizome.mesh.v1.AcquaintResponse;
import io.rhizome.mesh.v1.AcquaintanceServiceGrpc;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.quorum.PeerPolicy;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Exchanges epochs with other nodes, as the client of {@link EpochExchangeService}. */
public final class GrpcEpochExchange {
  private static final long ASK_SECONDS = 3;
  private static final int MAX_VOTERS = 16;

  private final MeshChannels channels;
  private final Epochs epochs;
  private final Executor threads;

  /**
   * Creates the client.
   *
   * @param threads processes responses, which may block
   */
  public GrpcEpochExchange(MeshChannels channels, Epochs epochs, Executor threads) {
    this.channels = channels;
    this.epochs = epochs;
    this.threads = threads;
  }

  /** Exchanges epochs with a node. Fails with an {@link IOException} if it does not respond. */
  public CompletionStage<PeerPolicy> ask(NodeId node) {
    ManagedChannel channel = channels.to(node);
    if (channel == null) {
      return CompletableFuture.failedFuture(new IOException("the node is not a usable member"));
    }
    ResponseObserver observer = new ResponseObserver(epochs);
    AcquaintRequest request =
        AcquaintRequest.newBuilder().setEpoch(ByteString.copyFrom(epochs.encoded())).build();
    Context.ROOT.run(
        () ->
            AcquaintanceServiceGrpc.newStub(channel)
                .withExecutor(threads)
                .withDeadlineAfter(ASK_SECONDS, TimeUnit.SECONDS)
                .acquaint(request, observer));
    return observer.answer;
  }

  private static final class ResponseObserver implements StreamObserver<AcquaintResponse> {
    final CompletableFuture<PeerPolicy> answer = new CompletableFuture<>();
    private final Epochs epochs;

    ResponseObserver(Epochs epochs) {
      this.epochs = epochs;
    }

    @Override
    public void onNext(AcquaintResponse response) {
      epochs.learnEpoch(response.getEpoch().toByteArray());
      SortedSet<NodeId> voters = new TreeSet<>();
      try {
        response.getVotersList().stream()
            .limit(MAX_VOTERS)
            .forEach(id -> voters.add(NodeId.of(id.toByteArray())));
      } catch (IllegalArgumentException e) {
        answer.completeExceptionally(new IOException("the peer sent a malformed response", e));
        return;
      }
      answer.complete(new PeerPolicy(voters, response.getVersion()));
    }

    @Override
    public void onError(Throwable error) {
      answer.completeExceptionally(new IOException(String.valueOf(error.getMessage()), error));
    }

    @Override
    public void onCompleted() {
      answer.completeExceptionally(new IOException("the peer closed the call without a response"));
    }
  }
}
