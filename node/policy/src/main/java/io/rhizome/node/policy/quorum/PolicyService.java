// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ServingException;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.node.policy.quorum.peers.ProposalResponder;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.PolicyErrors;
import io.rhizome.node.policy.resources.ResourceRules;
import io.rhizome.node.policy.revocations.RevocationSet;
import io.rhizome.node.protocol.previous.PreviousMessages;
import io.rhizome.v1.GetPolicyRequest;
import io.rhizome.v1.GetPolicyResponse;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import io.rhizome.v1.ProposeRequest;
import io.rhizome.v1.ProposeResponse;
import io.rhizome.v1.RecoverRequest;
import io.rhizome.v1.RecoverResponse;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The mesh's policy for operators and their tools, on the public port. {@code GetPolicy} and {@code
 * Recover} must stand behind an {@code AccessGuard}. Does not block.
 */
public final class PolicyService extends PolicyServiceGrpc.PolicyServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          // A proposal carries its own proof and needs no key.
          .open(64 << 10, PolicyServiceGrpc.getProposeMethod())
          .allow(Permission.OBSERVE, PolicyServiceGrpc.getPolicyStatusMethod())
          .allow(Permission.READ_POLICY, PolicyServiceGrpc.getGetPolicyMethod());

  /** The kind whose bodies are secret. */
  private static final String SECRET_KIND = EnrollmentKind.MESH_KEY.text();

  private static final String HIDDEN = "{}";

  private static final int PART_BYTES = 256 << 10;

  /** A status travels in the call's trailers, which are small. */
  private static final int MAX_NAMED_LOSSES = 8;

  private final String mesh;
  private final Predicate<NodeId> metered;
  private final PolicyStore store;
  private final BooleanSupplier awaited;
  private final PolicyRecoveryPort recovery;
  private final ResourceRules rules = new ResourceRules();
  private final Supplier<RevocationSet> revocations;
  private final FarNodes farNodes;
  private final VectorCheck vectors;
  private final Losses losses;

  /** Adds the enrollments of other leaves to an excerpt, as far as they can be fetched. */
  @FunctionalInterface
  public interface FarNodes {
    /** Does not block. */
    CompletionStage<PolicyImage> addTo(PolicyImage excerpt);
  }

  /** Fails with a {@code ModelException} if a proposal would spoil a search index. */
  @FunctionalInterface
  public interface VectorCheck {
    /** Does not block. {@code replace} is true if the operator wants other vectors. */
    CompletableFuture<Void> of(Proposal proposal, boolean replace);
  }

  /** Names the data that a proposal would strand. */
  @FunctionalInterface
  public interface Losses {
    /** Does not block, and does not fail. */
    CompletableFuture<List<String>> of(Proposal proposal);
  }

  /**
   * Creates the service.
   *
   * @param mesh the mesh id, which proposals must name
   * @param metered tests whether the link to a node is priced, capped or thin
   * @param awaited true while this node has no complete policy
   * @param revocations are applied to what callers see, so that no list has a revoked credential
   * @param losses refuses a proposal unless it is forced
   */
  public PolicyService(
      String mesh,
      Predicate<NodeId> metered,
      PolicyStore store,
      PolicyRecoveryPort recovery,
      BooleanSupplier awaited,
      Supplier<RevocationSet> revocations,
      FarNodes farNodes,
      VectorCheck vectors,
      Losses losses) {
    this.awaited = awaited;
    this.mesh = mesh;
    this.metered = metered;
    this.store = store;
    this.recovery = recovery;
    this.revocations = revocations;
    this.farNodes = farNodes;
    this.vectors = vectors;
    this.losses = losses;
  }

  @Override
  public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
    var _ =
        lossesOf(request)
            .whenComplete((lost, failure) -> {
              if (failure != null
                  && ApiErrors.unwrap(failure) instanceof ServingException refusal) {
                observer.onError(
                    Status.FAILED_PRECONDITION
                        .withDescription("nothing was changed: " + refusal.getMessage())
                        .asRuntimeException());
              } else if (failure != null) {
                observer.onError(PolicyErrors.toStatus(failure));
              } else if (lost.isEmpty()) {
                ProposalResponder.answer(store, this::check, request, observer);
              } else {
                observer.onError(
                    Status.FAILED_PRECONDITION
                        .withDescription(describe(lost))
                        .asRuntimeException());
              }
            });
  }

  private CompletableFuture<List<String>> lossesOf(ProposeRequest request) {
    try {
      Proposal proposal = PolicyCodec.proposal(request.getProposal().toByteArray());
      if (!proposal.isEndorsement()) {
        return vectors
            .of(proposal, request.getReplaceVectors())
            .thenCompose(passed ->
                request.getForce()
                    ? CompletableFuture.completedFuture(List.of())
                    : losses.of(proposal));
      }
    } catch (IllegalArgumentException malformed) {
      // The responder refuses it, and says why.
    }
    return CompletableFuture.completedFuture(List.of());
  }

  private static String describe(List<String> lost) {
    int shown = Math.min(lost.size(), MAX_NAMED_LOSSES);
    return String.join(". ", lost.subList(0, shown))
        + (shown < lost.size() ? ". There are %d more".formatted(lost.size() - shown) : "")
        + ". Wait until they are delivered, or set `force` in the request, as --force does";
  }

  private void check(Proposal proposal) throws PolicyException {
    for (Change change : proposal.changes()) {
      if (EnrollmentKind.of(change.key().kind()).isEmpty() && !proposal.isEndorsement()) {
        rules.check(change);
      }
    }
  }

  @Override
  public void getPolicy(GetPolicyRequest request, StreamObserver<GetPolicyResponse> observer) {
    PolicyImage own;
    try {
      own = committed();
    } catch (StatusRuntimeException e) {
      observer.onError(e);
      return;
    }
    var parts = (ServerCallStreamObserver<GetPolicyResponse>) observer;
    ImageSender sender = new ImageSender(parts);
    parts.setOnReadyHandler(sender);
    var _ =
        (request.getTakesExcerpt() ? farNodes.addTo(own) : store.whole())
            .whenComplete((image, failure) -> {
              if (failure == null) {
                PolicyImage shown = request.getAsCommitted() ? image : withRevocations(image);
                sender.start(
                    PolicyCodec.encode(withoutSecrets(shown)),
                    describeOrigins(request.getListsMakers() ? image : PolicyImage.EMPTY)
                        .addAllDeleted(request.getListsDeleted() ? listDeleted() : List.of())
                        .build());
              } else {
                observer.onError(PolicyErrors.toStatus(failure));
              }
            });
  }

  /** Origins may have the mesh key, so a caller gets only their signers. */
  private static GetPolicyResponse.Builder describeOrigins(PolicyImage image) {
    GetPolicyResponse.Builder lists = GetPolicyResponse.newBuilder();
    Map<ResourceKey, String> operators = new TreeMap<>();
    image
        .origins()
        .forEach((key, origin) -> {
          if (image.snapshot().resources().containsKey(key)
              && !key.kind().equals(EnrollmentKind.REVOKED.text())) {
            // An operator's changes of its own entry must not hide who enrolled it.
            origin.chain().stream()
                .map(link -> link.proposal().proof())
                .filter(
                    proof -> proof.by() == Proof.By.OPERATOR && !proof.subject().equals(key.name()))
                .findFirst()
                .ifPresent(proof -> lists.putMakers(key.toString(), proof.subject()));
          }
          origin.chain().stream()
              .flatMap(link -> OperatorTrust.changesOfOperators(link).stream())
              .filter(change -> change.body() != null)
              .forEach(change -> operators.put(change.key(), change.body()));
        });
    operators.forEach(
        (key, body) -> lists.addFormerKeys(CanonicalJson.read(body).path("key").asText()));
    return lists;
  }

  private List<String> listDeleted() {
    return revocations.get().credentials().stream()
        .filter(RevokedCredentials::endsByDeletion)
        .sorted()
        .map(ResourceKey::toString)
        .toList();
  }

  private PolicyImage withRevocations(PolicyImage image) {
    return new PolicyImage(revocations.get().applyTo(image.snapshot()), image.records());
  }

  /** Returns the policy that this node obeys; throws as {@link #committed} does. */
  PolicyImage readable() {
    return withRevocations(committed());
  }

  /**
   * Returns the policy, or throws, so that no backup or plan takes a missing one for an empty one.
   */
  private PolicyImage committed() {
    if (awaited.getAsBoolean()) {
      throw Status.UNAVAILABLE
          .withDescription(
              "this node does not have the mesh's policy yet; try again in a moment, or ask another node")
          .asRuntimeException();
    }
    return store.image();
  }

  /** Sends a policy image in parts whenever the stream is ready. */
  private static final class ImageSender implements Runnable {

    private final ServerCallStreamObserver<GetPolicyResponse> out;
    private byte[] image = new byte[0];
    private GetPolicyResponse lists = GetPolicyResponse.getDefaultInstance();
    private int sent;

    ImageSender(ServerCallStreamObserver<GetPolicyResponse> out) {
      this.out = out;
    }

    synchronized void start(byte[] encoded, GetPolicyResponse firstLists) {
      lists = firstLists;
      image = encoded;
      run();
    }

    @Override
    public synchronized void run() {

      while (out.isReady() && sent < image.length) {
        int size = Math.min(PART_BYTES, image.length - sent);
        int from = sent;
        sent += size; // The stream may call this handler again from within onNext.
        out.onNext(
            GetPolicyResponse.newBuilder()
                .setPart(UnsafeByteOperations.unsafeWrap(image, from, size))
                .mergeFrom(from == 0 ? lists : GetPolicyResponse.getDefaultInstance())
                .build());
        if (from + size == image.length) {
          out.onCompleted();
        }
      }
    }
  }

  private static PolicyImage withoutSecrets(PolicyImage image) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(image.snapshot().resources());
    resources.replaceAll((key, resource) ->
        secret(key)
            ? new Resource(
                key, resource.version(), HIDDEN, resource.author(), resource.stampMillis())
            : resource);
    return new PolicyImage(
        new PolicySnapshot(image.snapshot().version(), resources),
        image.records().stream().map(PolicyService::withoutSecrets).toList());
  }

  private static PolicyRecord withoutSecrets(PolicyRecord record) {
    return new PolicyRecord(
        record.version(),
        record.id(),
        record.author(),
        record.stampMillis(),
        record.changes().stream().filter((Change change) -> !secret(change.key())).toList());
  }

  private static boolean secret(ResourceKey key) {
    return key.kind().equals(SECRET_KIND);
  }

  @Override
  public void policyStatus(
      PolicyStatusRequest request, StreamObserver<PolicyStatusResponse> observer) {
    PolicyStatus status = store.status();
    PolicyStatusResponse.Builder answer =
        PreviousMessages.policyStatusResponse()
            .setRole(status.role().name())
            .setLeader(status.leader().map(NodeId::toString).orElse(""))
            .setTerm(status.term())
            .setVersion(status.version())
            .setProtected(store.snapshot().isProtected())
            .setMesh(mesh);
    if (store.snapshot().lacksFarNodes()) {
      answer.setSkippedVersions(store.image().countTrailingBlanks());
    }
    status.voters().forEach(voter -> answer.addVoters(voter.toString()));
    status.voters().stream()
        .filter(metered)
        .forEach(voter -> answer.addMeteredVoters(voter.toString()));
    revocations
        .get()
        .revokedAmong(status.voters(), store.snapshot())
        .forEach((voter, name) -> answer.putRevokedVoters(voter.toString(), name));
    recovery
        .current()
        .get()
        .ifPresent(epoch -> answer.setEpoch(epoch.number()).setEpochNode(epoch.node().toString()));
    if (status.ageNanos() != Long.MAX_VALUE) {
      answer.setAgeMillis(TimeUnit.NANOSECONDS.toMillis(status.ageNanos()));
    }
    observer.onNext(answer.build());
    observer.onCompleted();
  }

  @Override
  public void recover(RecoverRequest request, StreamObserver<RecoverResponse> observer) {
    EpochStatement order;
    NodeId newerFrom;
    String field = "epoch";
    try {
      order = PolicyCodec.epoch(request.getEpoch().toByteArray());
      field = "newer_from";
      newerFrom = request.getNewerFrom().isEmpty() ? null : NodeId.parse(request.getNewerFrom());
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription(field + ": " + e.getMessage())
              .asRuntimeException());
      return;
    }
    if (store.snapshot().isExcerpt() && !request.getTakesExcerpt()) {
      observer.onError(
          Status.FAILED_PRECONDITION
              .withDescription(
                  "this node is at a leaf, so it holds policy without join tokens and other nodes' certificates; recover from a node of the head office, or lose those with --from-excerpt")
              .asRuntimeException());
      return;
    }
    if (store.snapshot().lacksFarNodes() && !request.getExpelsUnknown()) {
      observer.onError(
          Status.FAILED_PRECONDITION
              .withDescription(
                  "this node is at a leaf, so it knows the nodes of other leaves only as far as it has met them, and a recovery from it expels all others; recover from a node of the head office, or check `rhizome node ls` here and add --expel-unknown; `rhizome policy restore BACKUP --credentials` then enrolls the others again")
              .asRuntimeException());
      return;
    }
    var _ =
        recovery
            .order()
            .recover(order, request.getForce(), newerFrom)
            .whenComplete((version, failure) -> {
              if (failure != null) {
                observer.onError(PolicyErrors.toStatus(failure));
              } else {
                observer.onNext(RecoverResponse.newBuilder().setVersion(version).build());
                observer.onCompleted();
              }
            });
  }
}
