// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.overview;

import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.ActivityServiceGrpc;
import io.rhizome.mesh.v1.GetActivityRequest;
import io.rhizome.v1.NodeActivity;

/** Serves this node's activity report to peers of release 0.2. May block. */
public final class ActivityService extends ActivityServiceGrpc.ActivityServiceImplBase {
  private final ActivityMeter meter;

  public ActivityService(ActivityMeter meter) {
    this.meter = meter;
  }

  @Override
  public void getActivity(GetActivityRequest request, StreamObserver<NodeActivity> observer) {
    observer.onNext(meter.report());
    observer.onCompleted();
  }
}
