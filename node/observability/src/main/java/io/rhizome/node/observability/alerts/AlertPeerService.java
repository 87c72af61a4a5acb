// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.AlertPeerServiceGrpc;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.mesh.v1.GetAlertStateRequest;

/** {@code rhizome.mesh.v1.AlertPeerService}. Does not block. */
final class AlertPeerService extends AlertPeerServiceGrpc.AlertPeerServiceImplBase {
  private final AlertRounds rounds;

  AlertPeerService(AlertRounds rounds) {
    this.rounds = rounds;
  }

  @Override
  public void getAlertState(GetAlertStateRequest request, StreamObserver<AlertState> observer) {
    observer.onNext(rounds.state(request));
    observer.onCompleted();
  }
}
