// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.DatedReferenceChange;
import io.rhizome.mesh.v1.DetectorStates;
import io.rhizome.mesh.v1.DriftPeerServiceGrpc;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.v1.DriftAnswer;
import io.rhizome.v1.DriftQuery;

/** {@code rhizome.mesh.v1.DriftPeerService}. Does not block. */
final class DriftPeerService extends DriftPeerServiceGrpc.DriftPeerServiceImplBase {
  private final DriftKeeper keeper;

  DriftPeerService(DriftKeeper keeper) {
    this.keeper = keeper;
  }

  @Override
  public void listSiteDrift(DriftQuery query, StreamObserver<DriftAnswer> observer) {
    observer.onNext(keeper.list(query, CallingPeer.KEY.get()));
    observer.onCompleted();
  }

  @Override
  public void setSiteReference(DatedReferenceChange command, StreamObserver<DriftAnswer> observer) {
    UnaryResponses.send(keeper.changeFor(CallingPeer.KEY.get(), command), observer);
  }

  @Override
  public void copyDetectors(DetectorStates stamps, StreamObserver<DetectorStates> observer) {
    UnaryResponses.send(keeper.copyFor(CallingPeer.KEY.get(), stamps), observer);
  }
}
