// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.AskToStayRequest;
import io.rhizome.mesh.v1.AskToStayResponse;
import io.rhizome.mesh.v1.CheckContactRequest;
import io.rhizome.mesh.v1.CheckContactResponse;
import io.rhizome.mesh.v1.UpgradePeerServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;

/** Answers the peers that want to switch, and those on trial. Does not block. */
final class UpgradePeerService extends UpgradePeerServiceGrpc.UpgradePeerServiceImplBase {
  private final UpgradeDriver driver;

  UpgradePeerService(UpgradeDriver driver) {
    this.driver = driver;
  }

  @Override
  public void askToStay(AskToStayRequest request, StreamObserver<AskToStayResponse> observer) {
    var _ =
        driver
            .onAsked(CallingPeer.KEY.get(), request)
            .whenComplete((promised, error) -> {
              observer.onNext(
                  AskToStayResponse.newBuilder().setPromised(error == null && promised).build());
              observer.onCompleted();
            });
  }

  @Override
  public void checkContact(
      CheckContactRequest request, StreamObserver<CheckContactResponse> observer) {
    observer.onNext(
        CheckContactResponse.newBuilder()
            .setHasCurrentPolicy(driver.hasCurrentPolicy())
            .setAttemptEnded(
                !request.getAttempt().isEmpty() && !driver.isRunning(request.getAttempt()))
            .build());
    observer.onCompleted();
  }
}
