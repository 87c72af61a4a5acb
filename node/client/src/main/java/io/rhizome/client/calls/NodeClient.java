// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContextBuilder;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.OperatorProof;
import io.rhizome.node.keys.TlsProfile;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.store.Manifest;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.AlertServiceGrpc;
import io.rhizome.v1.BundleServiceGrpc;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ChallengeResponse;
import io.rhizome.v1.ConsoleServiceGrpc;
import io.rhizome.v1.DriftServiceGrpc;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.GetPlacementRequest;
import io.rhizome.v1.GetUpgradeRequest;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobStoreServiceGrpc;
import io.rhizome.v1.ListEnginesRequest;
import io.rhizome.v1.ListEnginesResponse;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ListPipelinesRequest;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ListRolloutsRequest;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PairingServiceGrpc;
import io.rhizome.v1.PipelineServiceGrpc;
import io.rhizome.v1.PlacementOverview;
import io.rhizome.v1.PlacementServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.ProblemServiceGrpc;
import io.rhizome.v1.ReportServiceGrpc;
import io.rhizome.v1.RequestServiceGrpc;
import io.rhizome.v1.RolloutServiceGrpc;
import io.rhizome.v1.ShowModelRequest;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StoreServiceGrpc;
import io.rhizome.v1.SupportServiceGrpc;
import io.rhizome.v1.TailPipelineRequest;
import io.rhizome.v1.TailPipelineResponse;
import io.rhizome.v1.UpgradeServiceGrpc;
import io.rhizome.v1.UpgradeStatus;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one node's public port. Thread-safe, but a stub with a proof serves one call
 * only.
 */
public final class NodeClient implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 1 << 30;
  private static final long READ_SECONDS = 10;

  /** Generous for a thin link: the entry node ends a call as soon as it loses the target. */
  private static final long RELAYED_READ_SECONDS = 60;

  /** The node ends a proposal sooner if the voters are out of reach. */
  private static final long PROPOSE_SECONDS = 90;

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final Pattern RESET = Pattern.compile("reset|Broken pipe");

  private static final int MAX_HOLDERS_ASKED = 3;

  /** The client of the node at the other end of the connection. */
  private final NodeClient entry;

  private final NodeAddress address;
  private final String name;
  private final Credentials credentials;

  /** Null for a plain-text connection. */
  private final @Nullable NodeTrust trust;

  private final ManagedChannel connection;

  /** The connection, or a channel through it to another node. */
  private final Channel channel;

  public NodeClient(NodeAddress address, Credentials credentials) {
    this.address = address;
    this.name = address.toString();
    this.credentials = credentials;
    Metadata headers = new Metadata();
    if (!credentials.apiKey().isEmpty()) {
      headers.put(AUTHORIZATION, "Bearer " + credentials.apiKey());
    }
    this.trust = speaksTls() ? new NodeTrust(address, credentials.known()) : null;
    this.connection =
        secured(
                CommandLoops.assignTo(
                    NettyChannelBuilder.forAddress(
                        address.endpoint().host(), address.endpoint().port())))
            .directExecutor()
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .intercept(
                new ConnectionErrorInterceptor(),
                MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    this.channel = connection;
    this.entry = this;
  }

  /** Creates a client for a peer that uses the connection of {@code entry}. */
  private NodeClient(NodeClient entry, NodeInfo peer, boolean relayed) {
    NodeId id = NodeId.parse(peer.getNodeId());
    this.address = entry.address.forPeer(peer);
    this.name = relayed ? peer.getLabelsOrDefault("name", id.shortName()) : address.toString();
    this.credentials = entry.credentials.expecting(id);
    this.entry = entry;
    this.trust = entry.trust;
    this.connection = entry.connection;
    this.channel = relayed ? new RelayedChannel(id, entry::authenticated) : connection;
  }

  /**
   * Returns a client for the operators' services of a node that this one has listed. Its calls act
   * on that node or fail. They pass through this node and the mesh. If the mesh has no path, they
   * go to the peer's public port.
   *
   * <p>The result replaces this client: use and close only the result.
   */
  public NodeClient switchTo(NodeInfo peer) {
    Status relaying;
    try {
      NodeClient through = new NodeClient(this, peer, !peer.getSelf());
      if (peer.getSelf()) {
        var _ = through.challenge();
      } else {
        // A signed call shows that the whole path to the peer works.
        var _ = through.admin().status(StatusRequest.getDefaultInstance());
      }
      return through;
    } catch (StatusRuntimeException e) {
      relaying = e.getStatus();
    }
    close();
    try {
      return connectDirectly(peer);
    } catch (StatusRuntimeException e) {
      throw Status.UNAVAILABLE
          .withDescription(
              "through %s: %s; directly: %s"
                  .formatted(address, relaying.getDescription(), e.getStatus().getDescription()))
          .asRuntimeException();
    }
  }

  /** Connects to a peer's public port, and fails unless that very node answers there. */
  public NodeClient connectDirectly(NodeInfo peer) {
    NodeClient direct =
        new NodeClient(
            address.forPeer(peer), credentials.expecting(NodeId.parse(peer.getNodeId())));
    try {
      var _ = direct.challenge();
      return direct;
    } catch (RuntimeException e) {
      direct.close();
      throw e;
    }
  }

  /** Returns the connection for one call, with a proof if an operator key is configured. */
  private Channel authenticated() {
    Identity operator = operator();
    return operator == null ? channel : ClientInterceptors.intercept(channel, proof(operator));
  }

  private long readSeconds() {
    return channel instanceof RelayedChannel ? RELAYED_READ_SECONDS : READ_SECONDS;
  }

  private NettyChannelBuilder secured(NettyChannelBuilder builder) {
    if (trust == null) {
      return builder.usePlaintext();
    }
    try {
      SslContextBuilder tls = SslContextBuilder.forClient().trustManager(trust);
      Identity self = credentials.client();
      return builder.sslContext(
          TlsProfile.build(
              self == null ? tls : tls.keyManager(self.privateKey(), self.certificate())));
    } catch (SSLException e) {
      throw new IllegalStateException("this machine does not support TLS 1.3", e);
    }
  }

  private boolean speaksTls() {
    if (address.transport() != NodeAddress.Transport.DETECTED) {
      return address.transport() == NodeAddress.Transport.TLS;
    }
    boolean tls = PortProbe.speaksTls(address.endpoint());
    if (!tls
        && credentials.known().authority() != null
        && !credentials.apiKey().isEmpty()
        && !NodeAddress.isLoopback(address.endpoint().host())) {
      if (!PortProbe.isOpen(address.endpoint())) {
        return true; // The first call says that the node is out of reach.
      }
      throw new ConfigException(
          "%s does not speak TLS, though the mesh has the CA %s: the API key would cross the network in the clear; to allow that: --node plain://%s"
              .formatted(address.endpoint(), credentials.known().authority(), address.endpoint()));
    }
    return tls;
  }

  /** Names the node in messages: by its address, unless the calls reach it through another node. */
  public String name() {
    return name;
  }

  public NodeAddress address() {
    return address;
  }

  /** Returns the node's advertised address, with its key pinned if possible. */
  public NodeAddress address(NodeInfo self) {
    Endpoint endpoint = Endpoint.parse(self.getApiAddress());
    if (trust == null) {
      return NodeAddress.of(endpoint);
    }
    // An operator-supplied certificate does not carry the node's key.
    NodeId id = NodeId.parse(self.getNodeId());
    return new NodeAddress(endpoint, NodeAddress.Transport.TLS, trust.presented(id) ? id : null);
  }

  /** Returns a stub for one read-only call, with a short deadline. */
  public AdminServiceGrpc.AdminServiceBlockingStub admin() {
    return asOperator(reading());
  }

  /** The nodes that this one knows, itself included. */
  public List<NodeInfo> nodes() {
    return admin().listNodes(ListNodesRequest.getDefaultInstance()).getNodesList();
  }

  /** Returns the newest version of a model on any known node, present or absent; 0 if none. */
  public long newestVersion(String name) {
    return LongStream.concat(
            admin().listModels(ListModelsRequest.getDefaultInstance()).getModelsList().stream()
                .filter(model -> model.getName().equals(name))
                .mapToLong(ModelInfo::getVersion),
            nodes().stream()
                .flatMap(node -> node.getModelsList().stream())
                .filter(held -> held.getName().equals(name))
                .mapToLong(ModelHeld::getVersion))
        .max()
        .orElse(0);
  }

  /** Returns the manifest of a model's newest version; empty unless one of its holders answers. */
  public Optional<Manifest> newestManifest(String name) {
    ModelInfo newest =
        admin().listModels(ListModelsRequest.getDefaultInstance()).getModelsList().stream()
            .filter(model -> model.getName().equals(name))
            .filter(model -> model.getReadyOnCount() + model.getStoredOnCount() > 0)
            .max(Comparator.comparingLong(ModelInfo::getVersion))
            .orElse(null);
    if (newest == null) {
      return Optional.empty();
    }
    ShowModelRequest request =
        ShowModelRequest.newBuilder().setName(name).setVersion(newest.getVersion()).build();
    return nodes().stream()
        .filter(node ->
            newest.getReadyOnList().contains(node.getNodeId())
                || newest.getStoredOnList().contains(node.getNodeId()))
        .sorted(Comparator.comparing(node -> !node.getSelf()))
        .limit(MAX_HOLDERS_ASKED)
        .flatMap(holder -> manifestAt(holder, request).stream())
        .findFirst();
  }

  private Optional<Manifest> manifestAt(NodeInfo holder, ShowModelRequest request) {
    NodeClient node = holder.getSelf() ? this : new NodeClient(entry, holder, true);
    try {
      ByteString manifest = node.admin().showModel(request).getSigned().getManifest();
      return Optional.of(ManifestJson.parse(manifest.toByteArray()));
    } catch (StatusRuntimeException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Adds a proof to a read if an operator key is configured. Relayed reads prove it at entry. */
  private <S extends AbstractStub<S>> S asOperator(S stub) {
    Identity operator = channel instanceof RelayedChannel ? null : operator();
    return operator == null ? stub : stub.withInterceptors(proof(operator));
  }

  private @Nullable Identity operator() {
    if (credentials.signer() != null) {
      return credentials.signer();
    }
    Path operator = credentials.operator();
    try {
      return operator == null ? null : Credentials.loadOperator(operator);
    } catch (IOException e) {
      throw new ConfigException(operator + ": cannot be read: " + e.getMessage(), e);
    }
  }

  private AdminServiceGrpc.AdminServiceBlockingStub reading() {
    return AdminServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS);
  }

  /** Fetches a challenge and returns a proof for a single call. */
  private OperatorProof proof(Identity by) {
    return new OperatorProof(by, challenge());
  }

  /** Fetches a challenge. Refuses one of an unexpected node, so that no proof is made for it. */
  private ChallengeResponse challenge() {
    ChallengeResponse challenge = reading().challenge(ChallengeRequest.getDefaultInstance());
    NodeId expected = credentials.known().node();
    NodeId found = NodeId.of(challenge.getNodeId().toByteArray());
    if (expected != null && !expected.equals(found)) {
      throw Status.UNAUTHENTICATED
          .withDescription(NodeTrust.anotherNode(address, found, expected))
          .asRuntimeException();
    }
    return challenge;
  }

  /** Returns the connection, for stubs of other services. Its calls carry the API key. */
  public Channel channel() {
    return channel;
  }

  /** Returns an inference stub. The caller sets the deadline. */
  public GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub inference() {
    return GRPCInferenceServiceGrpc.newBlockingStub(channel);
  }

  /** Returns a stub for one call with an operator proof and no deadline. */
  public AdminServiceGrpc.AdminServiceBlockingV2Stub adminWithProof(Identity by) {
    return AdminServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** Returns an engine stub for one call with an operator proof and no deadline. */
  public EngineServiceGrpc.EngineServiceBlockingV2Stub engines(Identity by) {
    return EngineServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** Returns a stub for one call of the console's service. */
  public ConsoleServiceGrpc.ConsoleServiceBlockingV2Stub console(Identity by) {
    return ConsoleServiceGrpc.newBlockingV2Stub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS)
        .withInterceptors(proof(by));
  }

  /** The engines that are attached to this node. */
  public ListEnginesResponse listEngines() {
    return asOperator(
            EngineServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS))
        .listEngines(ListEnginesRequest.getDefaultInstance());
  }

  /** A stub for one call to the model store by an operator, without a deadline. */
  public StoreServiceGrpc.StoreServiceBlockingV2Stub store(Identity by) {
    return StoreServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** A stub for one call about the node's log or machine by an operator, without a deadline. */
  public SupportServiceGrpc.SupportServiceBlockingStub support(Identity by) {
    return SupportServiceGrpc.newBlockingStub(channel).withInterceptors(proof(by));
  }

  /** A stub for writing one bundle as an operator, without a deadline. */
  public BundleServiceGrpc.BundleServiceBlockingV2Stub bundles(Identity by) {
    return BundleServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** A stub for one placement call by an operator. */
  public PlacementServiceGrpc.PlacementServiceBlockingV2Stub placement(Identity by) {
    return PlacementServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** The state and the plan of placement in the whole mesh. */
  public PlacementOverview placementOverview() {
    return asOperator(
            PlacementServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS))
        .getPlacement(GetPlacementRequest.getDefaultInstance());
  }

  /** The state of all rollouts, as the node knows it. */
  public ListRolloutsResponse rollouts() {
    return asOperator(
            RolloutServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS))
        .listRollouts(ListRolloutsRequest.getDefaultInstance());
  }

  /** The state of the upgrade, as the node knows it. At a leaf, that asks the head office. */
  public UpgradeStatus upgrade() {
    return asOperator(
            UpgradeServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(RELAYED_READ_SECONDS, TimeUnit.SECONDS))
        .getUpgrade(GetUpgradeRequest.getDefaultInstance());
  }

  /** A stub for one push of a release by an operator, without a deadline. */
  UpgradeServiceGrpc.UpgradeServiceBlockingV2Stub releases(Identity by) {
    return UpgradeServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** The state of one pipeline, or of all if the name is empty. */
  public ListPipelinesResponse pipelines(String name) {
    return pipelineStub().listPipelines(ListPipelinesRequest.newBuilder().setName(name).build());
  }

  /** A pipeline's results after the cursor of an earlier response, which is empty at first. */
  public TailPipelineResponse tailPipeline(String name, String cursor) {
    return pipelineStub()
        .tailPipeline(TailPipelineRequest.newBuilder().setName(name).setCursor(cursor).build());
  }

  /** Returns a stub for one call about pipelines with an operator proof. */
  public PipelineServiceGrpc.PipelineServiceBlockingStub pipelinesWithProof(Identity by) {
    return PipelineServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS)
        .withInterceptors(proof(by));
  }

  private PipelineServiceGrpc.PipelineServiceBlockingStub pipelineStub() {
    return asOperator(
        PipelineServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS));
  }

  /** The problems of the mesh, as the node knows them. */
  public ListProblemsResponse problems() {
    return problems(ListProblemsRequest.getDefaultInstance());
  }

  /** Lists some of the problems. */
  public ListProblemsResponse problems(ListProblemsRequest request) {
    return asOperator(
            ProblemServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS))
        .listProblems(request);
  }

  /** Returns a stub for one call about alerts, which may wait for other nodes or for a receiver. */
  public AlertServiceGrpc.AlertServiceBlockingStub alerts() {
    return asOperator(
        AlertServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(RELAYED_READ_SECONDS, TimeUnit.SECONDS));
  }

  /** Returns a stub for one call about alerts with an operator proof. */
  public AlertServiceGrpc.AlertServiceBlockingStub alertsWithProof(Identity by) {
    return AlertServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(RELAYED_READ_SECONDS, TimeUnit.SECONDS)
        .withInterceptors(proof(by));
  }

  /** Returns a stub for one policy status call. */
  public PolicyServiceGrpc.PolicyServiceBlockingStub policyStatus() {
    return asOperator(policy());
  }

  /** Returns a stub for one query of drift, which the node passes to all sites. */
  public DriftServiceGrpc.DriftServiceBlockingStub drift() {
    return asOperator(
        DriftServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(RELAYED_READ_SECONDS, TimeUnit.SECONDS));
  }

  /** Returns a stub for one change of references, with an operator proof. */
  public DriftServiceGrpc.DriftServiceBlockingStub driftWithProof(Identity by) {
    return DriftServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(RELAYED_READ_SECONDS, TimeUnit.SECONDS)
        .withInterceptors(proof(by));
  }

  /**
   * Returns a stub for one query of reports or events, which the node may pass across thin links.
   */
  public ReportServiceGrpc.ReportServiceBlockingStub reports() {
    return asOperator(
        ReportServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(RELAYED_READ_SECONDS, TimeUnit.SECONDS));
  }

  /** Returns a stub for one query of the requests that the node keeps. */
  public RequestServiceGrpc.RequestServiceBlockingStub requests() {
    return asOperator(
        RequestServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS));
  }

  /** Returns a stub for one test under load by an operator, without a deadline. */
  public RequestServiceGrpc.RequestServiceBlockingStub bench(Identity by) {
    return RequestServiceGrpc.newBlockingStub(channel).withInterceptors(proof(by));
  }

  /** Returns a stub for a proposal, which carries its own signature and may cross a thin link. */
  public PolicyServiceGrpc.PolicyServiceBlockingStub proposals() {
    return policy().withDeadlineAfter(PROPOSE_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns a policy stub with a short deadline and without a proof. */
  public PolicyServiceGrpc.PolicyServiceBlockingStub policy() {
    return PolicyServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS);
  }

  /** Returns a policy stub for one call with an operator proof. */
  public PolicyServiceGrpc.PolicyServiceBlockingStub policyWithProof(Identity by) {
    return policy().withInterceptors(proof(by));
  }

  /** Returns a stub for one call about pairing codes with an operator proof. */
  public PairingServiceGrpc.PairingServiceBlockingStub pairing(Identity by) {
    return PairingServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS)
        .withInterceptors(proof(by));
  }

  /** Returns a stub for one call about the job store with an operator proof. */
  public JobStoreServiceGrpc.JobStoreServiceBlockingStub jobStore(Identity by) {
    return JobStoreServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS)
        .withInterceptors(proof(by));
  }

  /** Returns a job stub with a short deadline. */
  public JobServiceGrpc.JobServiceBlockingStub jobs() {
    return JobServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(readSeconds(), TimeUnit.SECONDS);
  }

  /** Returns a stub for one job call that may have to wait until the site's job store opens. */
  public JobServiceGrpc.JobServiceBlockingStub jobChanges() {
    return JobServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(PROPOSE_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns a stub for streaming job calls, without a deadline. */
  public JobServiceGrpc.JobServiceBlockingV2Stub jobStreams() {
    return JobServiceGrpc.newBlockingV2Stub(channel);
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }

  /** Adds the node's address and a remedy to connection errors. */
  private final class ConnectionErrorInterceptor implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  super.onClose(explain(Causes.withoutInternals(status)), trailers);
                }
              },
              headers);
        }
      };
    }

    private Status explain(Status status) {
      Throwable cause = status.getCause();
      CertificateException untrusted =
          cause == null ? null : Causes.find(cause, CertificateException.class);
      boolean usualRestPort = address.endpoint().port() == NodeAddress.REST_PORT;
      if (untrusted != null && !usualRestPort) {
        return Status.UNAUTHENTICATED.withDescription(untrusted.getMessage());
      }
      String description = String.valueOf(status.getDescription());
      if (untrusted != null || description.contains("invalid content-type")) {
        return status.withDescription(
            "%s is the REST port; commands use %d, or the node's api.port"
                .formatted(address.endpoint(), NodeAddress.PORT));
      }
      // A connection ends by a close or a reset, depending on timing.
      boolean reset = cause != null && RESET.matcher(String.valueOf(cause.getMessage())).find();
      if (reset || description.contains("closed for unknown reason")) {
        return status.withDescription(
            "%s closed the connection; the node may have stopped, so see its log and run the command again%s"
                .formatted(
                    address,
                    address.transport() == NodeAddress.Transport.PLAIN
                        ? "; if it speaks TLS, pass " + address.endpoint()
                        : ""));
      }
      if (cause != null && Causes.find(cause, NoRouteToHostException.class) != null) {
        return status.withDescription(
            "cannot reach " + address + "; this machine has no route to that address");
      }
      if (status.getCode() == Status.Code.UNAVAILABLE && cause != null) {
        String reason =
            Causes.find(cause, ConnectException.class) != null
                    || Causes.find(cause, UnknownHostException.class) != null
                ? "; is the node up? start it with: `rhizome up [DIR]`"
                : "; the connection broke: " + cause.getMessage();
        return status.withDescription("cannot reach " + address + reason);
      }
      if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
        return status.withDescription("no answer from " + address + " in time");
      }
      return status;
    }
  }
}
