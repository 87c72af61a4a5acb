// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.v1.DrainNodeRequest;
import io.rhizome.v1.DrainNodeResponse;
import io.rhizome.v1.GetPlacementRequest;
import io.rhizome.v1.PinModelRequest;
import io.rhizome.v1.PinModelResponse;
import io.rhizome.v1.PlacementOverview;
import io.rhizome.v1.PlacementServiceGrpc;
import io.rhizome.v1.PreviewPlacementRequest;
import java.util.Map;
import java.util.concurrent.Callable;

/** {@code rhizome.v1.PlacementService}. May block. */
public final class PlacementService extends PlacementServiceGrpc.PlacementServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, PlacementServiceGrpc.getGetPlacementMethod())
          .largeRequests(1 << 20, PlacementServiceGrpc.getPreviewPlacementMethod());

  private final PlacementControl control;
  private final NamedModels models;

  /** Creates the service of one node. */
  public PlacementService(PlacementControl control, NamedModels models) {
    this.control = control;
    this.models = models;
  }

  @Override
  public void getPlacement(
      GetPlacementRequest request, StreamObserver<PlacementOverview> observer) {
    answer(observer, () -> control.overview(Map.of()));
  }

  @Override
  public void previewPlacement(
      PreviewPlacementRequest request, StreamObserver<PlacementOverview> observer) {
    answer(observer, () -> control.overview(request.getPlacementsMap()));
  }

  @Override
  public void pinModel(PinModelRequest request, StreamObserver<PinModelResponse> observer) {
    answer(
        observer,
        () ->
            PinModelResponse.newBuilder()
                .setVersions(
                    models.pin(request.getName(), request.getVersion(), request.getPinned()).join())
                .build());
  }

  @Override
  public void drainNode(DrainNodeRequest request, StreamObserver<DrainNodeResponse> observer) {
    answer(observer, () -> control.drain(request.getDraining(), request.getRetiring()));
  }

  private static <T> void answer(StreamObserver<T> observer, Callable<T> operation) {
    try {
      observer.onNext(operation.call());
      observer.onCompleted();
    } catch (PolicyException | IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
    } catch (Exception e) {
      observer.onError(ModelResponses.toStatus(e));
    }
  }
}
