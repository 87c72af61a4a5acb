// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.v1.AttachEngineRequest;
import io.rhizome.v1.AttachEngineResponse;
import io.rhizome.v1.AttachedEngine;
import io.rhizome.v1.AttachedModel;
import io.rhizome.v1.DetachEngineRequest;
import io.rhizome.v1.DetachEngineResponse;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.ListEnginesRequest;
import io.rhizome.v1.ListEnginesResponse;
import io.rhizome.v1.PreferEnginesRequest;
import io.rhizome.v1.PreferEnginesResponse;
import io.rhizome.v1.RenameEngineModelRequest;
import io.rhizome.v1.RenameEngineModelResponse;
import io.rhizome.v1.UseEngineModelRequest;
import io.rhizome.v1.UseEngineModelResponse;
import java.util.concurrent.Callable;

/** {@code rhizome.v1.EngineService}. May block. */
public final class EngineService extends EngineServiceGrpc.EngineServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, EngineServiceGrpc.getListEnginesMethod());

  private final EngineRegistry engines;

  public EngineService(EngineRegistry engines) {
    this.engines = engines;
  }

  @Override
  public void attachEngine(
      AttachEngineRequest request, StreamObserver<AttachEngineResponse> observer) {
    answer(
        observer,
        () ->
            AttachEngineResponse.newBuilder()
                .setEngine(
                    message(
                        engines.attach(
                            request.getUrl(),
                            request.getNamesMap(),
                            request.getSite(),
                            request.getKey(),
                            new EngineScope(request.getOnlyList(), request.getPathsList()))))
                .build());
  }

  @Override
  public void detachEngine(
      DetachEngineRequest request, StreamObserver<DetachEngineResponse> observer) {
    answer(
        observer,
        () -> {
          engines.detach(request.getUrl());
          return DetachEngineResponse.getDefaultInstance();
        });
  }

  @Override
  public void preferEngines(
      PreferEnginesRequest request, StreamObserver<PreferEnginesResponse> observer) {
    answer(
        observer,
        () -> {
          engines.prefer(request.getPreferred());
          return PreferEnginesResponse.getDefaultInstance();
        });
  }

  @Override
  public void useEngineModel(
      UseEngineModelRequest request, StreamObserver<UseEngineModelResponse> observer) {
    answer(
        observer,
        () ->
            UseEngineModelResponse.newBuilder()
                .setUrl(engines.use(request.getModel(), request.getUrl()))
                .build());
  }

  @Override
  public void renameEngineModel(
      RenameEngineModelRequest request, StreamObserver<RenameEngineModelResponse> observer) {
    answer(
        observer,
        () ->
            RenameEngineModelResponse.newBuilder()
                .setUrl(engines.rename(request.getModel(), request.getUrl(), request.getName()))
                .build());
  }

  @Override
  public void listEngines(
      ListEnginesRequest request, StreamObserver<ListEnginesResponse> observer) {
    ListEnginesResponse.Builder response =
        ListEnginesResponse.newBuilder().setPreferred(engines.isPreferred());
    engines.list().forEach(engine -> response.addEngines(message(engine)));
    observer.onNext(response.build());
    observer.onCompleted();
  }

  private static <T> void answer(StreamObserver<T> observer, Callable<T> operation) {
    T response;
    try {
      response = operation.call();
    } catch (EngineException e) {
      observer.onError(Status.FAILED_PRECONDITION.withDescription(e.getMessage()).asException());
      return;
    } catch (Exception e) {
      observer.onError(ModelResponses.toStatus(e));
      return;
    }
    observer.onNext(response);
    observer.onCompleted();
  }

  private static AttachedEngine message(EngineStatus engine) {
    AttachedEngine.Builder message =
        AttachedEngine.newBuilder()
            .setUrl(engine.url())
            .setKind(engine.kind())
            .setState(engine.state().name())
            .setProblem(engine.problem())
            .setSite(engine.site())
            .addAllOnly(engine.scope().only())
            .addAllPaths(engine.scope().paths())
            .setRunning(engine.running());
    for (EngineStatus.Model model : engine.models()) {
      message.addModels(
          AttachedModel.newBuilder()
              .setName(model.name())
              .setOwnName(model.model().ownName())
              .setLoaded(model.model().loaded())
              .setContextTokens(model.model().contextTokens())
              .setTokensPerSecond(model.tokensPerSecond())
              .setSizeBytes(model.footprint().sizeBytes())
              .setQuantization(model.footprint().quantization())
              .setMemoryBytes(model.footprint().memoryBytes())
              .setGpuBytes(model.footprint().gpuBytes())
              .setKeptApart(model.keptApart())
              .setHidden(model.hidden()));
    }
    return message.build();
  }
}
