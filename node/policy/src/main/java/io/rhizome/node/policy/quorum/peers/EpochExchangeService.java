// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AcquaintRequest;
import io.rhizome.mesh.v1.AcquaintResponse;
import io.rhizome.mesh.v1.AcquaintanceServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Receives a peer's epoch and returns this node's epoch, voters and policy version. Thread-safe.
 */
public final class EpochExchangeService
    extends AcquaintanceServiceGrpc.AcquaintanceServiceImplBase {
  private final Epochs epochs;
  private final Supplier<PolicyStatus> status;
  private final Function<NodeId, PolicyImage> policy;
  private final Executor blocking;

  /** Creates the service. {@code policy} gives what a caller may have for a recovery. */
  public EpochExchangeService(
      Epochs epochs,
      Supplier<PolicyStatus> status,
      Function<NodeId, PolicyImage> policy,
      Executor blocking) {
    this.policy = policy;
    this.blocking = blocking;
    this.epochs = epochs;
    this.status = status;
  }

  @Override
  public void acquaint(AcquaintRequest request, StreamObserver<AcquaintResponse> observer) {
    epochs.learnEpoch(request.getEpoch().toByteArray());
    PolicyStatus now = status.get();
    AcquaintResponse.Builder answer =
        AcquaintResponse.newBuilder()
            .setEpoch(ByteString.copyFrom(epochs.encoded()))
            .setVersion(now.version());
    now.voters().forEach(voter -> answer.addVoters(ByteString.copyFrom(voter.bytes())));
    if (request.getWithPolicy()) {
      NodeId caller = CallingPeer.KEY.get();
      blocking.execute(() ->
          send(
              answer.setPolicy(ByteString.copyFrom(PolicyCodec.encode(policy.apply(caller)))),
              observer));
    } else {
      send(answer, observer);
    }
  }

  private static void send(
      AcquaintResponse.Builder answer, StreamObserver<AcquaintResponse> observer) {
    observer.onNext(answer.build());
    observer.onCompleted();
  }
}
