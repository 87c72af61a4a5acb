// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.requests;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.observability.bench.Benches;
import io.rhizome.v1.ListRequestsRequest;
import io.rhizome.v1.ListRequestsResponse;
import io.rhizome.v1.RequestServiceGrpc;
import io.rhizome.v1.RunBenchRequest;
import io.rhizome.v1.RunBenchResponse;

/** Implements {@code rhizome.v1.RequestService}. Its handlers may take some milliseconds. */
final class RequestService extends RequestServiceGrpc.RequestServiceImplBase {
  private static final int SAMPLE_BYTES = 8 << 20;

  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, RequestServiceGrpc.getListRequestsMethod())
          .largeRequests(SAMPLE_BYTES, RequestServiceGrpc.getRunBenchMethod());

  private final RecentRequests recent;
  private final Benches benches;

  RequestService(RecentRequests recent, Benches benches) {
    this.recent = recent;
    this.benches = benches;
  }

  @Override
  public void listRequests(
      ListRequestsRequest query, StreamObserver<ListRequestsResponse> observer) {
    observer.onNext(ListRequestsResponse.newBuilder().addAllRequests(recent.list(query)).build());
    observer.onCompleted();
  }

  @Override
  public void runBench(RunBenchRequest request, StreamObserver<RunBenchResponse> observer) {
    benches.start(request, (ServerCallStreamObserver<RunBenchResponse>) observer);
  }
}
