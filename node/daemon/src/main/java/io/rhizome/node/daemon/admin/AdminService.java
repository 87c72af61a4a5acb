// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.engines.ollama.OllamaModels;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.models.placement.PushWarnings;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelResponses;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.observability.overview.MeshOverview;
import io.rhizome.node.observability.overview.NodePage;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.dispatch.LoadSurvey;
import io.rhizome.node.serving.dispatch.NodeLoad;
import io.rhizome.node.serving.ports.grpc.AccessGuard;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.ActionPreview;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ChallengeResponse;
import io.rhizome.v1.CollectGarbageRequest;
import io.rhizome.v1.CollectGarbageResponse;
import io.rhizome.v1.ExplainRequest;
import io.rhizome.v1.ExplainResponse;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListModelsResponse;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ListNodesResponse;
import io.rhizome.v1.LoadModelProgress;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PauseNodeRequest;
import io.rhizome.v1.PauseNodeResponse;
import io.rhizome.v1.PreviewActionRequest;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.PushModelResponse;
import io.rhizome.v1.RemoveModelRequest;
import io.rhizome.v1.RemoveModelResponse;
import io.rhizome.v1.ShowModelRequest;
import io.rhizome.v1.ShowModelResponse;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.UnloadModelRequest;
import io.rhizome.v1.UnloadModelResponse;
import io.rhizome.v1.VerifyModelsRequest;
import io.rhizome.v1.VerifyModelsResponse;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Implements {@code rhizome.v1.AdminService}. Must run behind an {@link AccessGuard}. */
public final class AdminService extends AdminServiceGrpc.AdminServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .open(MethodPermissions.OPEN_QUERY_BYTES, AdminServiceGrpc.getChallengeMethod())
          .allow(
              Permission.OBSERVE,
              AdminServiceGrpc.getStatusMethod(),
              AdminServiceGrpc.getListNodesMethod(),
              AdminServiceGrpc.getGetOverviewMethod(),
              AdminServiceGrpc.getListModelsMethod(),
              AdminServiceGrpc.getShowModelMethod(),
              AdminServiceGrpc.getPreviewActionMethod(),
              AdminServiceGrpc.getExplainMethod())
          .largeRequests(Integer.MAX_VALUE, AdminServiceGrpc.getPushModelMethod());

  private final OperatorProofs proofs;
  private final Models models;
  private final NamedModels named;
  private final OllamaModels ollama;
  private final Supplier<MembershipView> membership;
  private final KnownMembers members;
  private final Supplier<StatusResponse> status;
  private final RouteExplainer explainer;
  private final ActionPreviews previews;
  private final LoadSurvey loads;
  private final Function<NodeId, MeshChannels.PathText> paths;
  private final MeshOverview overview;
  private final Supplier<NodeLoad> ownLoad;
  private final Consumer<PauseNodeRequest> pause;
  private final OwnNames ownNames;
  private final PushWarnings pushWarnings;
  private final Supplier<Set<String>> shortModels;
  private final VectorsFeature vectors;
  private final LongSupplier nanoClock;

  public AdminService(
      OperatorProofs proofs,
      Models models,
      NamedModels named,
      OllamaModels ollama,
      Supplier<MembershipView> membership,
      KnownMembers members,
      Supplier<StatusResponse> status,
      RouteExplainer explainer,
      ActionPreviews previews,
      LoadSurvey loads,
      Function<NodeId, MeshChannels.PathText> paths,
      MeshOverview overview,
      Supplier<NodeLoad> ownLoad,
      Consumer<PauseNodeRequest> pause,
      UnaryOperator<String> shownName,
      PushWarnings pushWarnings,
      Supplier<Set<String>> shortModels,
      VectorsFeature vectors,
      LongSupplier nanoClock) {
    this.pushWarnings = pushWarnings;
    this.shortModels = shortModels;
    this.vectors = vectors;
    this.proofs = proofs;
    this.models = models;
    this.named = named;
    this.ollama = ollama;
    this.membership = membership;
    this.members = members;
    this.status = status;
    this.explainer = explainer;
    this.previews = previews;
    this.loads = loads;
    this.paths = paths;
    this.overview = overview;
    this.ownLoad = ownLoad;
    this.pause = pause;
    this.ownNames = new OwnNames(shownName);
    this.nanoClock = nanoClock;
  }

  @Override
  public void challenge(ChallengeRequest request, StreamObserver<ChallengeResponse> observer) {
    observer.onNext(
        ChallengeResponse.newBuilder()
            .setNonce(ByteString.copyFrom(proofs.issueNonce()))
            .setNodeId(ByteString.copyFrom(proofs.self().bytes()))
            .build());
    observer.onCompleted();
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    observer.onNext(status.get());
    observer.onCompleted();
  }

  @Override
  public void listNodes(ListNodesRequest request, StreamObserver<ListNodesResponse> observer) {
    afterFindingAll(observer, () -> listKnownNodes(request, observer));
  }

  /** A leaf fetches the members of other leaves first, so that an operator's list is complete. */
  private void afterFindingAll(StreamObserver<?> observer, Runnable answer) {
    var _ =
        members
            .far()
            .findAll()
            .thenRun(answer)
            .exceptionally(defect -> {
              observer.onError(defect);
              return null;
            });
  }

  private void listKnownNodes(
      ListNodesRequest request, StreamObserver<ListNodesResponse> observer) {
    MembershipView view = membership.get();
    List<NodeId> peers =
        !request.getWithLoad()
            ? List.of()
            : selectNodes(request, Map.of()).nodes().stream()
                .map(info -> NodeId.parse(info.getNodeId()))
                .filter(id ->
                    !id.equals(view.self())
                        && view.member(id).filter(member -> member.status().usable()).isPresent())
                .toList();
    var _ =
        loads
            .ask(peers)
            .thenAccept(known -> {
              Map<NodeId, NodeLoad> all = new HashMap<>(known);
              all.put(view.self(), ownLoad.get());
              NodePage page = selectNodes(request, all);
              ListNodesResponse.Builder response =
                  ListNodesResponse.newBuilder().addAllNodes(ownNames.addTo(page.nodes()));
              observer.onNext(
                  (request.hasPage() ? response.setTotal(page.total()) : response).build());
              observer.onCompleted();
            });
  }

  private NodePage selectNodes(ListNodesRequest request, Map<NodeId, NodeLoad> known) {
    List<NodeInfo> all =
        MeshListings.nodes(membership.get(), members, known, paths).stream()
            .filter(info -> request.getWithUnseen() || !info.getApiAddress().isEmpty())
            .toList();
    return request.hasPage() ? NodePage.of(all, request.getPage()) : new NodePage(all, all.size());
  }

  @Override
  public void getOverview(
      GetOverviewRequest request, StreamObserver<GetOverviewResponse> observer) {
    if (request.hasPage()) {
      // A console asks every few seconds, so it shows what this node follows.
      getKnownOverview(request, observer);
    } else {
      afterFindingAll(observer, () -> getKnownOverview(request, observer));
    }
  }

  private void getKnownOverview(
      GetOverviewRequest request, StreamObserver<GetOverviewResponse> observer) {
    MembershipView view = membership.get();
    List<NodeInfo> nodes = ModelStates.addTo(listAll(view));
    ModelResponses.answer(
        overview.of(view, request, nodes),
        response -> {
          GetOverviewResponse.Builder all = response.toBuilder();
          if (request.hasPage() && request.getModelSummaries()) {
            all.getTotalsBuilder()
                .addAllModelSummaries(
                    ModelStates.summarize(nodes, named.names(), shortModels.get()));
          }
          return all.build();
        },
        observer);
  }

  private List<NodeInfo> listAll(MembershipView view) {
    return ownNames.addTo(MeshListings.nodes(view, members, Map.of(), paths));
  }

  @Override
  public void previewAction(PreviewActionRequest request, StreamObserver<ActionPreview> observer) {
    UnaryResponses.send(
        members.far().findAll().thenCompose(all -> previews.of(request, listAll(membership.get()))),
        observer);
  }

  @Override
  public void explain(ExplainRequest request, StreamObserver<ExplainResponse> observer) {
    // The caches tell whether a client has sent a given text. A caller without a key may run
    // inference as its tenant, and learns no more here.
    Caller caller = AccessGuard.CALLER.get();
    if (!request.getBody().isEmpty()
        && caller != null
        && (caller.role() != null || !caller.tenant().equals(request.getTenant()))) {
      String why =
          "only an operator may look up a prompt in the engines' caches; pass --operator-key FILE, or leave out --body";
      observer.onError(Status.PERMISSION_DENIED.withDescription(why).asException());
      return;
    }
    CompletableFuture<ExplainResponse> response;
    try {
      response = explainer.explain(request);
    } catch (MalformedException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      return;
    }
    var _ =
        response.whenComplete((explained, defect) -> {
          if (defect == null) {
            observer.onNext(explained);
            observer.onCompleted();
          } else {
            observer.onError(defect);
          }
        });
  }

  @Override
  public void listModels(ListModelsRequest request, StreamObserver<ListModelsResponse> observer) {
    afterFindingAll(observer, () -> listKnownModels(observer));
  }

  private void listKnownModels(StreamObserver<ListModelsResponse> observer) {
    observer.onNext(ownNames.addTo(MeshListings.models(members, named.names())));
    observer.onCompleted();
  }

  @Override
  public StreamObserver<PushModelRequest> pushModel(StreamObserver<PushModelResponse> observer) {
    return new ModelUploadStream(
        models,
        vectors,
        pushWarnings::addTo,
        (ServerCallStreamObserver<PushModelResponse>) observer);
  }

  @Override
  public void loadModel(LoadModelRequest request, StreamObserver<LoadModelProgress> observer) {
    DeviceChoice device;
    try {
      device = request.getDevice().isEmpty() ? null : DeviceChoice.parse(request.getDevice());
    } catch (IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      return;
    }
    LoadReport report = new LoadReport((ServerCallStreamObserver<LoadModelProgress>) observer);
    ModelResponses.onCompletion(
        load(request, device, report::onProgress), loaded -> report.end(null), report::end);
  }

  private CompletableFuture<?> load(
      LoadModelRequest request, @Nullable DeviceChoice device, Consumer<LoadProgress> progress) {
    String name = request.getName();
    if (!request.getPull() && !isOfOllama(name, request.getVersion())) {
      return named.load(name, request.getVersion(), device, progress);
    }
    if (device != null) {
      return CompletableFuture.failedFuture(
          new ModelException(
              ModelException.Code.INVALID,
              "Ollama chooses the device of its models; leave out --device "
                  + request.getDevice()));
    }
    return request.getPull() ? ollama.pull(name, false, progress) : ollama.load(name, progress);
  }

  private boolean isOfOllama(String name, long version) {
    return version <= EngineResidency.VERSION && ollama.has(name);
  }

  @Override
  public void unloadModel(
      UnloadModelRequest request, StreamObserver<UnloadModelResponse> observer) {
    boolean cancelled =
        request.getVersion() <= EngineResidency.VERSION && ollama.cancelArrival(request.getName());
    if (cancelled && !ollama.isHere(request.getName())) {
      observer.onNext(UnloadModelResponse.newBuilder().setUnloaded(1).build());
      observer.onCompleted();
      return;
    }
    ModelResponses.answer(
        isOfOllama(request.getName(), request.getVersion())
            ? ollama.unload(request.getName())
            : request.getEverywhere() || request.getReplaceVectors()
                ? named.unloadEverywhere(
                    request.getName(), request.getVersion(), request.getReplaceVectors())
                : named.unload(request.getName(), request.getVersion()),
        count -> UnloadModelResponse.newBuilder().setUnloaded(count).build(),
        observer);
  }

  @Override
  public void removeModel(
      RemoveModelRequest request, StreamObserver<RemoveModelResponse> observer) {
    ModelResponses.answer(
        !request.getPushedOnly() && isOfOllama(request.getName(), request.getVersion())
            ? ollama.remove(request.getName())
            : named.remove(request.getName(), request.getVersion()),
        count -> RemoveModelResponse.newBuilder().setRemoved(count).build(),
        observer);
  }

  @Override
  public void pauseNode(PauseNodeRequest request, StreamObserver<PauseNodeResponse> observer) {
    pause.accept(request);
    observer.onNext(PauseNodeResponse.getDefaultInstance());
    observer.onCompleted();
  }

  @Override
  public void showModel(ShowModelRequest request, StreamObserver<ShowModelResponse> observer) {
    ShowModelResponse shown;
    try {
      SignedManifest manifest = named.find(request.getName(), request.getVersion());
      shown =
          StoreReports.shown(manifest, models).toBuilder()
              .setCurrentVersion(named.names().current(request.getName(), 0).version())
              .build();
    } catch (ModelException e) {
      observer.onError(ModelResponses.toStatus(e));
      return;
    } catch (IOException e) {
      observer.onError(
          ModelResponses.toStatus(
              new ModelException(
                  ModelException.Code.STORAGE,
                  "cannot read the files of '" + request.getName() + "': " + e.getMessage(),
                  e)));
      return;
    }
    observer.onNext(shown);
    observer.onCompleted();
  }

  @Override
  public void verifyModels(
      VerifyModelsRequest request, StreamObserver<VerifyModelsResponse> observer) {
    ModelResponses.answer(
        named.verify(request.getName(), request.getVersion()), StoreReports::verified, observer);
  }

  @Override
  public void collectGarbage(
      CollectGarbageRequest request, StreamObserver<CollectGarbageResponse> observer) {
    CompletableFuture<List<Manifest>> versions =
        request.getOldVersions()
            ? models.room().deleteOldVersions(request.getDryRun())
            : CompletableFuture.completedFuture(List.of());
    ModelResponses.answer(
        versions.thenCombine(models.collectGarbage(request.getDryRun()), StoreReports::collected),
        response -> response,
        observer);
  }

  /** Streams load progress to an operator. The load continues if the operator disconnects. */
  private final class LoadReport {
    private static final long MIN_STEP_BYTES = 1 << 20;

    /** A smaller step is reported after this time, so that a thin link shows progress too. */
    private static final long MAX_PAUSE_NANOS = 2_000_000_000L;

    private final ServerCallStreamObserver<LoadModelProgress> observer;
    private LoadProgress.Stage stage = LoadProgress.Stage.FETCHING;
    private long reportedBytes = -MIN_STEP_BYTES;
    private long reportedAt = nanoClock.getAsLong();

    LoadReport(ServerCallStreamObserver<LoadModelProgress> observer) {
      this.observer = observer;
      observer.setOnCancelHandler(() -> {});
    }

    synchronized void onProgress(LoadProgress progress) {
      boolean small =
          progress.stage() == stage
              && progress.bytesDone() < progress.bytesTotal()
              && progress.bytesDone() - reportedBytes < MIN_STEP_BYTES
              && nanoClock.getAsLong() - reportedAt < MAX_PAUSE_NANOS;
      if (observer.isCancelled() || small) {
        return;
      }
      stage = progress.stage();
      reportedBytes = progress.bytesDone();
      reportedAt = nanoClock.getAsLong();
      observer.onNext(
          LoadModelProgress.newBuilder()
              .setStage(progress.stage().name())
              .setBytesDone(progress.bytesDone())
              .setBytesTotal(progress.bytesTotal())
              .setBytesFetched(progress.bytesFetched())
              .setPeers(progress.peers())
              .setManifestId(progress.manifest().toString())
              .setVersion(progress.version())
              .build());
    }

    synchronized void end(@Nullable StatusException error) {
      if (observer.isCancelled()) {
        return;
      }
      if (error != null) {
        observer.onError(error);
      } else {
        observer.onCompleted();
      }
    }
  }
}
