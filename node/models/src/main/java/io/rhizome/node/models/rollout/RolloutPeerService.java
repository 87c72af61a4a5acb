// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetRolloutFetchRequest;
import io.rhizome.mesh.v1.RolloutFetch;
import io.rhizome.mesh.v1.RolloutPeerServiceGrpc;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.PeerCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Both ends of the exchange of rollout states between nodes. Does not block. */
public final class RolloutPeerService extends RolloutPeerServiceGrpc.RolloutPeerServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(RolloutPeerService.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final RolloutDriver driver;

  /** Creates a service that hands states to that driver. */
  public RolloutPeerService(RolloutDriver driver) {
    this.driver = driver;
  }

  @Override
  public void exchange(RolloutState request, StreamObserver<RolloutState> observer) {
    observer.onNext(driver.exchange(CallingPeer.KEY.get(), request));
    observer.onCompleted();
  }

  @Override
  public void getFetch(GetRolloutFetchRequest request, StreamObserver<RolloutFetch> observer) {
    observer.onNext(driver.fetches.own(request));
    observer.onCompleted();
  }

  /** Calls a peer. A failure needs no handling, because the next round picks other peers. */
  static CompletableFuture<?> call(
      PeerCalls calls, NodeId peer, RolloutState ours, Consumer<RolloutState> theirs) {
    return calls
        .call(peer, RolloutPeerServiceGrpc.getExchangeMethod(), ours, PeerCalls.within(TIMEOUT))
        .thenAccept(theirs)
        .whenComplete((done, error) -> {
          if (error != null) {
            log.debug("an exchange of Rollout/{} failed: {}", ours.getModel(), error.toString());
          }
        });
  }
}
