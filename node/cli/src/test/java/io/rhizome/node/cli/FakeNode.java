// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.daemon.admin.AdminService;
import io.rhizome.node.engines.EngineService;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.jobs.batch.JobService;
import io.rhizome.node.jobs.batch.TenantJobs;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.identity.Signing;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.placement.PlacementService;
import io.rhizome.node.models.rollout.RolloutService;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.quorum.PolicyRecoveryPort;
import io.rhizome.node.policy.quorum.PolicyService;
import io.rhizome.node.policy.revocations.RevocationSet;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.FakeJobs;
import io.rhizome.node.serving.ports.grpc.AccessGuard;
import io.rhizome.node.serving.ports.grpc.InferenceService;
import io.rhizome.scheduler.Holders;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ChallengeResponse;
import io.rhizome.v1.CollectGarbageRequest;
import io.rhizome.v1.CollectGarbageResponse;
import io.rhizome.v1.Garbage;
import io.rhizome.v1.Gpu;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListModelsResponse;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ListNodesResponse;
import io.rhizome.v1.LoadModelProgress;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.ModelFile;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.PushModelResponse;
import io.rhizome.v1.RemoveModelRequest;
import io.rhizome.v1.RemoveModelResponse;
import io.rhizome.v1.ShowModelRequest;
import io.rhizome.v1.ShowModelResponse;
import io.rhizome.v1.SignedManifest;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.UnloadModelRequest;
import io.rhizome.v1.UnloadModelResponse;
import io.rhizome.v1.VerifiedFile;
import io.rhizome.v1.VerifyModelsRequest;
import io.rhizome.v1.VerifyModelsResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A node's public port with canned responses and real authentication. */
public final class FakeNode {
  public static final String MESH = "mesh-of-tests";

  public final String id;
  public final String address;

  /** Further rows of the list of models. */
  public volatile List<ModelInfo> otherModels = List.of();

  private final Server server;
  private final Identity identity;
  private final EnrolledMembers roster;
  private final OperatorProofs proofs;
  private final PolicyStore policy;
  private volatile @Nullable EpochStatement epoch;
  private volatile byte[] pushed = new byte[0];
  private final HealthStatusManager health = new HealthStatusManager();
  private volatile ShowModelResponse shown;

  public final FakeJobs jobs = new FakeJobs();
  public final List<RemoveModelRequest> removals = new CopyOnWriteArrayList<>();

  public FakeNode(Path dir) throws IOException {
    identity = Identity.loadOrCreate(dir.resolve("node.key"));
    Identity operator = Identity.loadOrCreate(dir.resolve("operator.key"));
    roster =
        EnrollmentFixtures.of(
            new Roster(
                List.of(Roster.Entry.of("node-1", identity, new TreeMap<>())),
                List.of(Roster.Entry.of("operator", operator, new TreeMap<>()))));
    id = identity.nodeId().toString();
    shown = shown(operator);
    policy = new InMemoryPolicyStore(identity.nodeId(), this::check, () -> 1_700_000_000_000L);
    proofs = new OperatorProofs(identity.nodeId(), roster, System::nanoTime);
    Access access = Access.watching(policy, "eu", System::nanoTime, System::currentTimeMillis);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Admin())
            .addService(new Inference())
            .addService(
                new PolicyService(
                    MESH,
                    voter -> false,
                    policy,
                    new PolicyRecoveryPort(
                        () -> Optional.ofNullable(epoch),
                        (order, force, newerFrom) -> recover(order)),
                    () -> false,
                    () -> RevocationSet.EMPTY,
                    CompletableFuture::completedFuture,
                    (proposal, replace) -> CompletableFuture.completedFuture(null),
                    proposal -> CompletableFuture.completedFuture(List.of())))
            .addService(
                new JobService(
                        new TenantJobs(
                            jobs,
                            access,
                            ModelNames.watching(policy, model -> Holders.NONE),
                            name -> name,
                            name -> 0,
                            NodeRuntime.system()),
                        () -> FakeNode::soon,
                        ForkJoinPool.commonPool())
                    .definition())
            .addService(health.getHealthService())
            .intercept(
                new AccessGuard(
                    new PortAuthenticator(access, false),
                    proofs,
                    InferenceService.PERMISSIONS
                        .and(AdminService.PERMISSIONS)
                        .and(PolicyService.PERMISSIONS)
                        .and(JobService.PERMISSIONS)
                        .and(EngineService.PERMISSIONS)
                        .and(PlacementService.PERMISSIONS)
                        .and(RolloutService.PERMISSIONS)
                        .and(
                            MethodPermissions.forClients()
                                .open(
                                    MethodPermissions.OPEN_QUERY_BYTES,
                                    HealthGrpc.getCheckMethod(),
                                    HealthGrpc.getWatchMethod()))))
            .build()
            .start();
    address = "127.0.0.1:" + server.getPort();
  }

  /** Runs tasks due within a second immediately, and drops all others. */
  private static Cancellable soon(Runnable task, long delayNanos) {
    if (delayNanos <= TimeUnit.SECONDS.toNanos(1)) {
      task.run();
    }
    return () -> {};
  }

  /** Accepts a recovery that the operator signed. */
  private CompletionStage<Long> recover(EpochStatement order) {
    if (!roster.verify(
        order.operator(), order.signedBytes().toArray(), order.signature().toArray())) {
      return CompletableFuture.failedFuture(
          new PolicyException(PolicyException.Code.DENIED, "no operator of this mesh signed it"));
    }
    epoch = order;
    return CompletableFuture.completedFuture(1_000_000L);
  }

  private void check(PolicySnapshot now, Proposal proposal) throws PolicyException {
    Proof proof = proposal.proof();
    if (!proposal.mesh().equals(MESH)
        || !roster.verify(
            NodeId.parse(proof.subject()),
            proposal.signedBytes().toArray(),
            proof.signature().toArray())) {
      throw new PolicyException(PolicyException.Code.DENIED, "no operator of this mesh signed it");
    }
  }

  private static ShowModelResponse shown(Identity signer) {
    byte[] weights = {1, 2, 3};
    Manifest manifest =
        new Manifest(
            "digits",
            4,
            "pytorch",
            List.of(new Manifest.File("model.pt", weights.length, Digest.sha256(weights))),
            List.of(TensorSpec.parse("pixels:FP32[-1,1,8,8]")),
            List.of(TensorSpec.parse("logits:FP32[-1,10]")),
            new TreeMap<>());
    ByteString json = ByteString.copyFrom(ManifestJson.encode(manifest));
    return ShowModelResponse.newBuilder()
        .setManifestId(Digest.sha256(json.toByteArray()).toString())
        .setSigned(
            SignedManifest.newBuilder()
                .setManifest(json)
                .setSigner(ByteString.copyFrom(signer.nodeId().bytes())))
        .setState("READY")
        .setBatching("off: the operator set batching=false")
        .addFiles(
            ModelFile.newBuilder()
                .setName("model.pt")
                .setBytes(weights.length)
                .setDigest(Digest.sha256(weights).toString())
                .setChunks(1))
        .build();
  }

  /** The manifest of the last push. */
  public Manifest pushed() {
    return ManifestJson.parse(pushed);
  }

  /** Makes the node show the last push as its version of digits. */
  public void showLastPush() {
    shown =
        shown.toBuilder()
            .setSigned(shown.getSigned().toBuilder().setManifest(ByteString.copyFrom(pushed)))
            .build();
  }

  /** Makes health checks report NOT_SERVING. */
  public void drain() {
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
  }

  public void stop() throws InterruptedException {
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
  }

  private static <T> void answer(StreamObserver<T> out, T value) {
    out.onNext(value);
    out.onCompleted();
  }

  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void challenge(ChallengeRequest request, StreamObserver<ChallengeResponse> out) {
      answer(
          out,
          ChallengeResponse.newBuilder()
              .setNonce(ByteString.copyFrom(proofs.issueNonce()))
              .setNodeId(ByteString.copyFrom(identity.nodeId().bytes()))
              .build());
    }

    private static final Gpu GPU =
        Gpu.newBuilder()
            .setName("NVIDIA L4")
            .setMemoryTotalBytes(24L << 30)
            .setMemoryUsedBytes(3L << 29)
            .setBusyPercent(37)
            .build();

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> out) {
      answer(
          out,
          StatusResponse.newBuilder()
              .setNodeId(id)
              .setName("node-1")
              .setUptimeMillis(3_723_000)
              .setServed(7)
              .setRssBytes(200L << 20)
              .setCores(4)
              .addGpus(GPU)
              .addEngines("echo")
              .build());
    }

    @Override
    public void listNodes(ListNodesRequest request, StreamObserver<ListNodesResponse> out) {
      ModelHeld held =
          ModelHeld.newBuilder().setName("digits").setVersion(4).setState("READY").build();
      NodeInfo self =
          NodeInfo.newBuilder()
              .setNodeId(id)
              .setStatus("ALIVE")
              .setSelf(true)
              .setApiAddress(address)
              .putLabels("name", "node-1")
              .putLabels("site", "berlin")
              .setInFlight(request.getWithLoad() ? 3 : 0)
              .setLimit(request.getWithLoad() ? 2 : 0)
              .setQueueMicros(4_500)
              .setServiceMicros(9_000)
              .addGpus(GPU)
              .addModels(held)
              .build();
      NodeInfo other =
          self.toBuilder()
              .setNodeId("zz" + id.substring(2))
              .setSelf(false)
              .setRttMicros(1234)
              .setStatus("DEAD")
              .setLimit(0)
              .putLabels("name", "node-2")
              .clearGpus()
              .clearModels()
              .addModels(
                  held.toBuilder().setState("EVICTED").setManifestId("ab".repeat(32)).build())
              .build();
      answer(out, ListNodesResponse.newBuilder().addNodes(other).addNodes(self).build());
    }

    @Override
    public void listModels(ListModelsRequest request, StreamObserver<ListModelsResponse> out) {
      answer(
          out,
          ListModelsResponse.newBuilder()
              .addModels(
                  ModelInfo.newBuilder()
                      .setName("digits")
                      .setVersion(4)
                      .setManifestId("ab".repeat(32))
                      .addReadyOn(id))
              .addAllModels(otherModels)
              .build());
    }

    @Override
    public StreamObserver<PushModelRequest> pushModel(StreamObserver<PushModelResponse> out) {
      return new Receive(out);
    }

    @Override
    public void loadModel(LoadModelRequest request, StreamObserver<LoadModelProgress> out) {
      if (!request.getName().equals("digits")) {
        out.onError(
            Status.NOT_FOUND
                .withDescription("no node that can be reached holds '" + request.getName() + "'")
                .asRuntimeException());
        return;
      }
      LoadModelProgress step = LoadModelProgress.newBuilder().setVersion(4).buildPartial();
      out.onNext(
          step.toBuilder()
              .setStage("FETCHING")
              .setPeers(2)
              .setBytesDone(1)
              .setBytesTotal(2)
              .build());
      out.onNext(step.toBuilder().setStage("LOADING").build());
      answer(out, step.toBuilder().setStage("READY").build());
    }

    @Override
    public void unloadModel(UnloadModelRequest request, StreamObserver<UnloadModelResponse> out) {
      answer(out, UnloadModelResponse.newBuilder().setUnloaded(1).build());
    }

    @Override
    public void removeModel(RemoveModelRequest request, StreamObserver<RemoveModelResponse> out) {
      removals.add(request);
      answer(out, RemoveModelResponse.newBuilder().setRemoved(2).build());
    }

    @Override
    public void showModel(ShowModelRequest request, StreamObserver<ShowModelResponse> out) {
      answer(out, shown);
    }

    @Override
    public void verifyModels(
        VerifyModelsRequest request, StreamObserver<VerifyModelsResponse> out) {
      VerifiedFile.Builder file =
          VerifiedFile.newBuilder()
              .setModel("digits")
              .setVersion(4)
              .setFile(ModelFile.newBuilder().setName("model.pt").setBytes(7));
      VerifyModelsResponse.Builder verified =
          VerifyModelsResponse.newBuilder().addFiles(file.setState("REPAIRED"));
      if (request.getName().isEmpty()) {
        verified.addFiles(file.setState("DAMAGED").setReason("nobody has it"));
      }
      answer(out, verified.build());
    }

    @Override
    public void collectGarbage(
        CollectGarbageRequest request, StreamObserver<CollectGarbageResponse> out) {
      answer(
          out,
          CollectGarbageResponse.newBuilder()
              .addFiles(
                  Garbage.newBuilder()
                      .setFile("incoming/ab")
                      .setBytes(request.getDryRun() ? 4096 : 2048)
                      .setKind("UNFINISHED"))
              .build());
    }
  }

  /** Takes a push, checks its signature, and answers with the number of bytes as the version. */
  private final class Receive implements StreamObserver<PushModelRequest> {
    private final StreamObserver<PushModelResponse> out;
    private byte[] manifest = new byte[0];
    private long bytes;

    Receive(StreamObserver<PushModelResponse> out) {
      this.out = out;
    }

    @Override
    public void onNext(PushModelRequest request) {
      if (request.hasManifest()) {
        SignedManifest signed = request.getManifest();
        manifest = signed.getManifest().toByteArray();
        if (!new Signing(identity, roster)
            .trusted(
                signed.getSigner().toByteArray(),
                io.rhizome.store.SignedManifest.signedBytes(Digest.sha256(manifest)),
                signed.getSignature().toByteArray())) {
          out.onError(Status.PERMISSION_DENIED.asRuntimeException());
        }
      }
      bytes += request.getChunk().size();
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {
      pushed = manifest;
      answer(
          out,
          PushModelResponse.newBuilder()
              .setManifestId(Digest.sha256(manifest).toString())
              .setName("digits")
              .setVersion(bytes)
              .build());
    }
  }

  private static final class Inference
      extends GRPCInferenceServiceGrpc.GRPCInferenceServiceImplBase {
    @Override
    public void modelMetadata(
        ModelMetadataRequest request, StreamObserver<ModelMetadataResponse> out) {
      if (request.getName().equals("nosuch")) {
        out.onError(Status.NOT_FOUND.withDescription("no model 'nosuch'").asRuntimeException());
        return;
      }
      boolean images = request.getName().equals("photos");
      answer(
          out,
          ModelMetadataResponse.newBuilder()
              .setName(request.getName())
              .addInputs(
                  ModelMetadataResponse.TensorMetadata.newBuilder()
                      .setName("image")
                      .setDatatype(images ? "BYTES" : "FP32")
                      .addShape(-1))
              .build());
    }

    /** Returns two classes per image, labelled with its index and size. */
    private static ModelInferResponse classified(ModelInferRequest request) {
      var input = request.getInputs(0);
      var output =
          ModelInferResponse.InferOutputTensor.newBuilder()
              .setName("classification")
              .setDatatype("BYTES")
              .addShape(input.getShape(0))
              .addShape(2);
      ByteString classes = ByteString.EMPTY;
      for (int i = 0; i < input.getShape(0); i++) {
        int bytes = input.getContents().getBytesContents(i).size();
        classes =
            classes
                .concat(element("0.998250:7:" + i + " of " + bytes))
                .concat(element("0.001000:1"));
      }
      return ModelInferResponse.newBuilder()
          .setModelName("photos")
          .addOutputs(output)
          .addRawOutputContents(classes)
          .build();
    }

    private static ByteString element(String text) {
      return ByteString.copyFrom(new byte[] {(byte) text.length(), 0, 0, 0})
          .concat(ByteString.copyFromUtf8(text));
    }

    @Override
    public void modelInfer(ModelInferRequest request, StreamObserver<ModelInferResponse> out) {
      if (request.getModelName().equals("photos")) {
        answer(out, classified(request));
        return;
      }
      if (!request.getModelName().equals("digits")) {
        out.onError(
            Status.NOT_FOUND
                .withDescription("unknown model '" + request.getModelName() + "'")
                .asRuntimeException());
        return;
      }
      ByteString raw = request.getRawInputContents(0);
      answer(
          out,
          ModelInferResponse.newBuilder()
              .setModelName("digits")
              .setModelVersion("4")
              .setId(request.getId())
              .putParameters("rhizome_served_by", text("node-2"))
              .putParameters("rhizome_path", text("node-1,node-2"))
              .addOutputs(
                  ModelInferResponse.InferOutputTensor.newBuilder()
                      .setName("logits")
                      .setDatatype("FP32")
                      .addShape(1)
                      .addShape(raw.size() / Float.BYTES))
              .addRawOutputContents(raw)
              .build());
    }

    private static InferParameter text(String value) {
      return InferParameter.newBuilder().setStringParam(value).build();
    }
  }
}
