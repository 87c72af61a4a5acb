// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorTrailers;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RawUnary;
import io.rhizome.node.protocol.RequestIds;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelConfigRequest;
import io.rhizome.node.protocol.inference.ModelConfigResponse;
import io.rhizome.node.protocol.inference.ModelMetadataRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelReadyRequest;
import io.rhizome.node.protocol.inference.ModelReadyResponse;
import io.rhizome.node.protocol.inference.ModelStatisticsRequest;
import io.rhizome.node.protocol.inference.ModelStatisticsResponse;
import io.rhizome.node.protocol.inference.RepositoryIndexRequest;
import io.rhizome.node.protocol.inference.RepositoryIndexResponse;
import io.rhizome.node.protocol.inference.RepositoryModelLoadRequest;
import io.rhizome.node.protocol.inference.RepositoryModelLoadResponse;
import io.rhizome.node.protocol.inference.RepositoryModelUnloadRequest;
import io.rhizome.node.protocol.inference.RepositoryModelUnloadResponse;
import io.rhizome.node.protocol.inference.ServerLiveRequest;
import io.rhizome.node.protocol.inference.ServerLiveResponse;
import io.rhizome.node.protocol.inference.ServerMetadataRequest;
import io.rhizome.node.protocol.inference.ServerMetadataResponse;
import io.rhizome.node.protocol.inference.ServerReadyRequest;
import io.rhizome.node.protocol.inference.ServerReadyResponse;
import io.rhizome.node.serving.api.ModelControl;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.api.VisibleModels;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ingress.RequestHints;
import io.rhizome.node.serving.ingress.ResponseParts;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.response.Arrival;
import io.rhizome.node.serving.response.GrpcResponse;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.InputStream;
import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code inference.GRPCInferenceService}. A model that any reachable node holds is served, and
 * described, by every node.
 */
public final class InferenceService extends GRPCInferenceServiceGrpc.GRPCInferenceServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forClients()
          .open(
              MethodPermissions.OPEN_QUERY_BYTES,
              GRPCInferenceServiceGrpc.getServerLiveMethod(),
              GRPCInferenceServiceGrpc.getServerReadyMethod())
          .allow(
              Permission.MODELS,
              GRPCInferenceServiceGrpc.getServerMetadataMethod(),
              GRPCInferenceServiceGrpc.getModelReadyMethod(),
              GRPCInferenceServiceGrpc.getModelMetadataMethod(),
              GRPCInferenceServiceGrpc.getModelConfigMethod(),
              GRPCInferenceServiceGrpc.getModelStatisticsMethod(),
              GRPCInferenceServiceGrpc.getRepositoryIndexMethod())
          .allow(
              Permission.CONTROL,
              GRPCInferenceServiceGrpc.getRepositoryModelLoadMethod(),
              GRPCInferenceServiceGrpc.getRepositoryModelUnloadMethod())
          .allow(
              Permission.INFER,
              GRPCInferenceServiceGrpc.getModelInferMethod(),
              GRPCInferenceServiceGrpc.getModelStreamInferMethod())
          .largeRequests(
              Integer.MAX_VALUE,
              GRPCInferenceServiceGrpc.getModelInferMethod(),
              GRPCInferenceServiceGrpc.getModelStreamInferMethod());

  private static final Metadata.Key<String> POLICY_AGE =
      Metadata.Key.of("rhizome-policy-age-seconds", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> CLASS =
      Metadata.Key.of(RequestHints.CLASS, Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AFFINITY =
      Metadata.Key.of(RequestHints.AFFINITY, Metadata.ASCII_STRING_MARSHALLER);

  private final Access access;
  private final Serving serving;
  private final ServedModels served;
  private final VisibleModels visible;
  private final Ingress ingress;
  private final ModelControl control;

  private final BooleanSupplier ready;

  /**
   * Creates the service, which must run behind an {@link AccessGuard}.
   *
   * @param ready whether this node is serving
   */
  public InferenceService(
      Access access,
      Serving serving,
      ServedModels served,
      Ingress ingress,
      ModelControl control,
      BooleanSupplier ready) {
    this.access = access;
    this.serving = serving;
    this.served = served;
    this.visible = new VisibleModels(served, access);
    this.ingress = ingress;
    this.control = control;

    this.ready = ready;
  }

  /** The generated service, with the inference methods in their raw form. */
  public ServerServiceDefinition definition() {
    ServerServiceDefinition generated = bindService();
    Set<String> raw =
        Set.of(
            RawMessages.MODEL_INFER.getFullMethodName(),
            RawMessages.MODEL_STREAM_INFER.getFullMethodName());
    Collection<ServerMethodDefinition<?, ?>> others =
        generated.getMethods().stream()
            .filter(method -> !raw.contains(method.getMethodDescriptor().getFullMethodName()))
            .toList();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(generated.getServiceDescriptor().getName())
            .setSchemaDescriptor(generated.getServiceDescriptor().getSchemaDescriptor())
            .addMethod(RawMessages.MODEL_INFER)
            .addMethod(RawMessages.MODEL_STREAM_INFER);
    others.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(descriptor.build())
            .addMethod(RawMessages.MODEL_INFER, new RawUnary(this::infer))
            .addMethod(RawMessages.MODEL_STREAM_INFER, new StreamInfer(this::infer));
    others.forEach(service::addMethod);
    return service.build();
  }

  private Runnable infer(byte[] message, Metadata headers, ServerCall<byte[], InputStream> call) {
    boolean timed = "true".equals(headers.get(RequestTiming.WANTED));
    ResponseListener listener =
        new GrpcResponse(call, (error, timing) -> trailers(error, timed ? timing : null));
    return infer(message, headers, null, listener)::cancel;
  }

  /** Begins to serve a request, in the context of its call. */
  private Cancellable infer(
      byte[] message, Metadata headers, @Nullable ResponseParts parts, ResponseListener listener) {
    // A rejection at the headers would reset the stream, and many resets end a connection.
    Arrival arrival =
        ingress.arriveNow(Objects.requireNonNullElse(headers.get(RequestIds.KEY), ""));
    ServingError overloaded = ingress.shed(caller(), headers.get(CLASS), arrival);
    if (overloaded != null) {
      listener.onFailed(overloaded);
      return () -> {};
    }
    Sender sender =
        new Sender.Client(
            Objects.requireNonNull(AccessGuard.CREDENTIALS.get(), "AccessGuard comes first"),
            headers.get(CLASS),
            headers.get(AFFINITY),
            serving.caller(headers),
            arrival);
    Deadline deadline = Context.current().getDeadline();
    long timeoutNanos =
        deadline == null ? 0 : Math.max(1, deadline.timeRemaining(TimeUnit.NANOSECONDS));
    return ingress.infer(sender, message, timeoutNanos, parts, listener);
  }

  private Metadata trailers(@Nullable ServingError error, @Nullable RequestTiming timing) {
    Metadata trailers = ErrorTrailers.of(error);
    access.policyAge().ifPresent(age -> trailers.put(POLICY_AGE, age));
    if (timing != null) {
      trailers.put(RequestTiming.TRAILER, timing.header());
    }
    return trailers;
  }

  @Override
  public void serverLive(ServerLiveRequest request, StreamObserver<ServerLiveResponse> observer) {
    observer.onNext(ServerLiveResponse.newBuilder().setLive(true).build());
    observer.onCompleted();
  }

  @Override
  public void serverReady(
      ServerReadyRequest request, StreamObserver<ServerReadyResponse> observer) {
    observer.onNext(ServerReadyResponse.newBuilder().setReady(ready.getAsBoolean()).build());
    observer.onCompleted();
  }

  @Override
  public void serverMetadata(
      ServerMetadataRequest request, StreamObserver<ServerMetadataResponse> observer) {
    answer(observer, served::server);
  }

  @Override
  public void modelReady(ModelReadyRequest request, StreamObserver<ModelReadyResponse> observer) {
    answerAsync(
        observer,
        about(
            request.getName(),
            request.getVersion(),
            (name, version) ->
                served.findFarHolders(name, version).thenApply(found -> isReady(name, version))),
        ready -> ModelReadyResponse.newBuilder().setReady(ready).build());
  }

  private boolean isReady(String name, String version) {
    try {
      return served.isReady(name, version);
    } catch (MalformedException e) {
      throw new IllegalStateException("the lookup has accepted this version", e);
    }
  }

  @Override
  public void modelMetadata(
      ModelMetadataRequest request, StreamObserver<ModelMetadataResponse> observer) {

    answerAsync(
        observer,
        about(
            request.getName(),
            request.getVersion(),
            (name, version) -> ingress.metadata(name, version, caller())),
        found -> found);
  }

  @Override
  public void modelConfig(
      ModelConfigRequest request, StreamObserver<ModelConfigResponse> observer) {
    answerAsync(
        observer,
        about(request.getName(), request.getVersion(), served::config),
        config -> ModelConfigResponse.newBuilder().setConfig(config).build());
  }

  @Override
  public void modelStatistics(
      ModelStatisticsRequest request, StreamObserver<ModelStatisticsResponse> observer) {
    answer(observer, () -> visible.statistics(caller(), request.getName(), request.getVersion()));
  }

  @Override
  public void repositoryIndex(
      RepositoryIndexRequest request, StreamObserver<RepositoryIndexResponse> observer) {
    answerAsync(
        observer,
        () -> {
          Caller caller = caller();
          return served
              .far()
              .findModels()
              .thenApply(found -> visible.index(caller, request.getReady()));
        },
        index -> index);
  }

  @Override
  public void repositoryModelLoad(
      RepositoryModelLoadRequest request, StreamObserver<RepositoryModelLoadResponse> observer) {
    String name = named(request.getRepositoryName(), request.getModelName());
    answerAsync(
        observer,
        () -> control.load(visible(name), request.getParametersMap().keySet()),
        done ->
            RepositoryModelLoadResponse.newBuilder().setModelName(name).setIsLoaded(true).build());
  }

  @Override
  public void repositoryModelUnload(
      RepositoryModelUnloadRequest request,
      StreamObserver<RepositoryModelUnloadResponse> observer) {
    String name = named(request.getRepositoryName(), request.getModelName());
    answerAsync(
        observer,
        () -> control.unload(visible(name), request.getParametersMap().keySet()),
        done ->
            RepositoryModelUnloadResponse.newBuilder()
                .setModelName(name)
                .setIsUnloaded(true)
                .build());
  }

  /** KServe's form of these messages has the model's name where Triton's has the repository's. */
  private static String named(String repository, String model) {
    return model.isEmpty() ? repository : model;
  }

  private static Caller caller() {
    return Objects.requireNonNull(AccessGuard.CALLER.get(), "AccessGuard comes first");
  }

  /** Returns a model's name, if the caller may know of the model. */
  private String visible(String name) throws AccessException {
    visible.require(caller(), name);
    return name;
  }

  /** A question about a model, whose version is empty for the current one. */
  private interface Question<T> {
    T ask(String name, String version) throws MalformedException;
  }

  /** Asks a question about the model that a client means, if the caller may know of it. */
  private <T> Source<T> about(String name, String version, Question<T> question) {
    return () -> {
      ModelKey wanted = visible.read(caller(), name, version);
      return question.ask(wanted.model(), VersionSuffix.text(wanted.version()));
    };
  }

  /** Produces a response. */
  private interface Source<T> {
    T get() throws MalformedException, ModelException, AccessException;
  }

  private static <T> void answer(StreamObserver<T> observer, Source<T> source) {
    answerAsync(observer, () -> CompletableFuture.completedFuture(source.get()), answer -> answer);
  }

  private static <T, M> void answerAsync(
      StreamObserver<M> observer, Source<CompletableFuture<T>> source, Function<T, M> message) {
    CompletableFuture<T> operation;
    try {
      operation = source.get();
    } catch (MalformedException | AccessException e) {
      ServingError error = ApiErrors.of(e);
      observer.onError(
          error
              .code()
              .grpc()
              .toStatus()
              .withDescription(error.message())
              .asException(ErrorTrailers.of(error)));
      return;
    } catch (ModelException e) {
      observer.onError(ModelResponses.toStatus(e));
      return;
    }
    ModelResponses.answer(operation, message, observer);
  }
}
