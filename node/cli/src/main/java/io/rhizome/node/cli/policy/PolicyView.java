// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.VectorsOption;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.GetPolicyRequest;
import io.rhizome.v1.GetPolicyResponse;
import io.rhizome.v1.ListBacklogsRequest;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import io.rhizome.v1.ProposeRequest;
import io.rhizome.v1.RolloutInfo;
import io.rhizome.v1.StatusRequest;
import java.io.ByteArrayOutputStream;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** A snapshot of policy read from one node. Proposes operator-signed changes based on it. */
public final class PolicyView implements AutoCloseable {
  private static final int ATTEMPTS = 5;

  private final NodeClient client;
  private final Identity operator;
  private final PolicyStatusResponse status;
  private final PolicyImage image;
  private final GetPolicyResponse lists;
  private final CallRetries founding;

  /** The version in which this view has last written each resource. */
  private final Map<ResourceKey, Long> written = new TreeMap<>();

  /** The newest version that differs from the snapshot only by this view's own commits. */
  private long knownVersion;

  private boolean replaceVectors;

  private PolicyView(
      NodeClient client,
      Identity operator,
      PolicyStatusResponse status,
      PolicyImage image,
      GetPolicyResponse lists,
      CallRetries founding) {
    this.client = client;
    this.operator = operator;
    this.status = status;
    this.image = image;
    this.lists = lists;
    this.founding = founding;
    knownVersion = image.snapshot().version();
  }

  /**
   * Connects and reads policy.
   *
   * @param founding waits while a new mesh has no policy yet
   * @param takesExcerpt true if a node at a leaf need not fetch what it lacks
   */
  public static PolicyView read(
      NodeOption node, Identity operator, CallRetries founding, boolean takesExcerpt) {
    return read(
        node,
        operator,
        founding,
        GetPolicyRequest.newBuilder().setTakesExcerpt(takesExcerpt).build());
  }

  static PolicyView read(
      NodeOption node, Identity operator, CallRetries founding, GetPolicyRequest request) {
    NodeClient client = node.connect();
    try {
      PolicyStatusResponse status =
          client.policyWithProof(operator).policyStatus(PolicyStatusRequest.getDefaultInstance());
      var parts = client.policyWithProof(operator).getPolicy(request);
      ByteArrayOutputStream image = new ByteArrayOutputStream();
      GetPolicyResponse.Builder lists = GetPolicyResponse.newBuilder();
      parts.forEachRemaining(part -> {
        image.writeBytes(part.getPart().toByteArray());
        lists.mergeFrom(part).clearPart();
      });
      return new PolicyView(
          client,
          operator,
          status,
          PolicyCodec.image(image.toByteArray()),
          lists.build(),
          founding);
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /** Lets later commits give an embedder's name other vectors, if the option says so. */
  public void apply(VectorsOption vectors) {
    replaceVectors = vectors.replace;
  }

  /** Returns the mesh id. */
  public String mesh() {
    return status.getMesh();
  }

  /** Returns the epoch, which is above 0 after a {@code policy recover}. */
  public long epoch() {
    return status.getEpoch();
  }

  /** The ids of the voters when the view was opened. */
  public List<String> voters() {
    return status.getVotersList();
  }

  /** Returns the choice of renewers among the mesh's present nodes. */
  public Renewers renewers() {
    return new Renewers(
        Enrollments.of(snapshot()).nodes(), voters().stream().map(NodeId::parse).toList());
  }

  PolicyImage image() {
    return image;
  }

  /** The keys and tokens that can never return, as KIND/NAME; empty unless they were asked for. */
  Set<String> deleted() {
    return Set.copyOf(lists.getDeletedList());
  }

  /**
   * Returns the id of the operator whose signature a resource rests on; empty for the founding.
   * Without {@link PolicyOption#openWithMakers}, only the last author is known.
   */
  public String makerOf(Resource resource) {
    String author = resource.author();
    return lists.getMakersOrDefault(
        resource.key().toString(),
        lists.getMakersCount() == 0 && author.startsWith("operator:")
            ? author.substring("operator:".length())
            : "");
  }

  /** Returns whether a join token enrolls nobody, because its operator is revoked. */
  public boolean hasEnded(Resource token) {
    return !makerOf(token).isEmpty() && OperatorTrust.of(snapshot()).isRevoked(makerOf(token));
  }

  List<PublicKey> formerKeys() {
    return lists.getFormerKeysList().stream().map(PublicKeys::parse).toList();
  }

  /** The status of the called node when the view was opened. */
  PolicyStatusResponse status() {
    return status;
  }

  public PolicySnapshot snapshot() {
    return image.snapshot();
  }

  public Optional<Resource> find(ResourceKey key) {
    return snapshot().get(key.kind(), key.name());
  }

  /** Returns the resource's version, or {@link Change#ABSENT} if it does not exist. */
  public long version(ResourceKey key) {
    return find(key).map(Resource::version).orElse(Change.ABSENT);
  }

  /** Returns the known nodes and their models, or an empty list if the call fails. */
  public List<NodeInfo> nodes() {
    try {
      return client
          .adminWithProof(operator)
          .listNodes(ListNodesRequest.getDefaultInstance())
          .getNodesList();
    } catch (StatusException | StatusRuntimeException e) {
      return List.of();
    }
  }

  /** Returns {@link #nodes} in the form that documents are checked against. */
  public List<FleetNode> fleet() {
    return nodes().stream().map(FleetNode::of).toList();
  }

  /** Returns the version that a model's own name stands for; 0 if the node does not tell. */
  public long currentVersion(String model) {
    return client
        .admin()
        .listModels(ListModelsRequest.getDefaultInstance())
        .getModelsList()
        .stream()
        .filter(each -> each.getName().equals(model) && each.getCurrent())
        .mapToLong(ModelInfo::getVersion)
        .findFirst()
        .orElse(0);
  }

  /** Returns the state of all rollouts, as the node knows it. */
  public List<RolloutInfo> rollouts() {
    return client.rollouts().getRolloutsList();
  }

  /** Returns the results that wait in the queues of one node, or of all if the id is empty. */
  public Backlogs backlogs(String nodeId, Duration limit) {
    return client
        .pipelinesWithProof(operator)
        .withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS)
        .listBacklogs(ListBacklogsRequest.newBuilder().setNodeId(nodeId).build());
  }

  /** Returns the known nodes and their models. Throws if the call fails. */
  public List<NodeInfo> requireNodes() {
    return client.nodes();
  }

  /** Returns the URL of the node's HTTP port; empty if the node does not tell it. */
  public String httpUrl() {
    try {
      return client.admin().status(StatusRequest.getDefaultInstance()).getHttpUrl();
    } catch (StatusRuntimeException e) {
      return "";
    }
  }

  /** Returns the certificates of the mesh's CA that the node keeps, unverified; empty for none. */
  public String authorityChain() {
    return client.admin().status(StatusRequest.getDefaultInstance()).getAuthorityChain();
  }

  /** See {@link NodeClient#address(NodeInfo)}. */
  public NodeAddress address(NodeInfo self) {
    return client.address(self);
  }

  /**
   * Commits the changes atomically, based on this snapshot.
   *
   * @return the resulting policy version
   */
  public long propose(List<Change> changes) {
    return propose(changes, false);
  }

  /** Commits the changes. With {@code force}, the node does not ask for queued results. */
  long propose(List<Change> changes, boolean force) {
    if (changes.size() > PolicyLimits.MAX_CHANGES) {
      throw new ConfigException(
          "%d resources would change; at most %d are committed at once: apply them in parts"
              .formatted(changes.size(), PolicyLimits.MAX_CHANGES));
    }
    RolloutSpec.requireRoom(changes, snapshot());
    // Voters refuse a basis that has left their history, as after 1,024 commits of one command.
    long basis = knownVersion;
    for (Change change : changes) {
      basis = Math.max(basis, written.getOrDefault(change.key(), basis));
    }
    for (int attempt = 1; ; attempt++) {
      try {
        ProposalId id = ProposalId.random(new SecureRandom());
        long version =
            send(Proposals.sign(operator, Proof.By.OPERATOR, id, mesh(), basis, changes), force);
        changes.stream()
            .filter(change -> !change.key().equals(Origin.ENDORSEMENT))
            .forEach(change -> written.put(change.key(), version));
        knownVersion = version == knownVersion + 1 ? version : knownVersion;
        return version;
      } catch (StatusRuntimeException e) {
        long newest = attempt < ATTEMPTS && isOvertaken(e, changes) ? newestVersion() : basis;
        if (newest <= basis) {
          throw e;
        }
        basis = newest;
      }
    }
  }

  /**
   * The voters refuse a change that was made before the resource's last one. Only changes that
   * expect any version may be signed again unseen, because a voter can use each signature.
   */
  private boolean isOvertaken(StatusRuntimeException failure, List<Change> changes) {
    return failure.getStatus().getCode() == Status.Code.ABORTED
        && changes.stream().allMatch(change -> change.expected() == Change.ANY);
  }

  private long newestVersion() {
    return client
        .policyWithProof(operator)
        .policyStatus(PolicyStatusRequest.getDefaultInstance())
        .getVersion();
  }

  private long send(Proposal proposal, boolean force) {
    ByteString encoded = ByteString.copyFrom(PolicyCodec.encode(proposal));
    ProposeRequest request =
        ProposeRequest.newBuilder()
            .setProposal(encoded)
            .setForce(force)
            .setReplaceVectors(replaceVectors)
            .build();
    while (true) {
      try {
        return client.proposals().propose(request).getVersion();
      } catch (StatusRuntimeException e) {
        if (snapshot().version() > 0 || !waitForFounding(e)) {
          throw e;
        }
      }
    }
  }

  private boolean waitForFounding(StatusRuntimeException failure) {
    try {
      return founding.awaitRetry(failure);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
