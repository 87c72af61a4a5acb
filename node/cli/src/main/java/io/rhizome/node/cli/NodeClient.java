// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.config.ConfigException;
import io.rhizome.node.identity.Identity;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.identity.OperatorProof;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.ListEnginesRequest;
import io.rhizome.v1.ListEnginesResponse;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyServiceGrpc;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A connection to one node's public port. Used by one thread. */
final class NodeClient implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 1 << 30;
  private static final long READ_SECONDS = 10;
  private static final long HEALTH_SECONDS = 3;

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final NodeAddress address;
  private final Credentials credentials;

  /** Null over plain text. */
  private final @Nullable NodeTrust trust;

  private final ManagedChannel channel;

  /** A connection to that address. */
  NodeClient(NodeAddress address, Credentials credentials) {
    this.address = address;
    this.credentials = credentials;
    Metadata headers = new Metadata();
    if (!credentials.apiKey().isEmpty()) {
      headers.put(AUTHORIZATION, "Bearer " + credentials.apiKey());
    }
    this.trust = speaksTls() ? new NodeTrust(address, credentials.known()) : null;
    this.channel =
        secured(
                NettyChannelBuilder.forAddress(
                    address.endpoint().host(), address.endpoint().port()))
            .directExecutor()
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .intercept(new SayWhere(), MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
  }

  private NettyChannelBuilder secured(NettyChannelBuilder builder) {
    if (trust == null) {
      return builder.usePlaintext();
    }
    try {
      return builder.sslContext(MeshTls.publicClient(trust, credentials.client()));
    } catch (SSLException e) {
      throw new IllegalStateException("this machine cannot do TLS 1.3", e);
    }
  }

  private boolean speaksTls() {
    if (address.transport() != NodeAddress.Transport.FOUND) {
      return address.transport() == NodeAddress.Transport.TLS;
    }
    boolean tls = PortProbe.speaksTls(address.endpoint());
    if (!tls
        && credentials.known().authority() != null
        && !credentials.apiKey().isEmpty()
        && !NodeTrust.isLoopback(address.endpoint().host())) {
      throw new ConfigException(
          "%s does not speak TLS, though %s vouches for the nodes of this mesh: the API key would cross the network in the clear; if that is meant: --node plain://%s"
              .formatted(address.endpoint(), credentials.known().authority(), address.endpoint()));
    }
    return tls;
  }

  NodeAddress address() {
    return address;
  }

  /** The address by which other machines reach this node and recognise it. */
  NodeAddress address(NodeInfo self) {
    Endpoint endpoint = Endpoint.parse(self.getApiAddress());
    if (trust == null) {
      return NodeAddress.of(endpoint);
    }
    // A certificate of the operator's own has another key.
    NodeId id = NodeId.parse(self.getNodeId());
    return new NodeAddress(endpoint, NodeAddress.Transport.TLS, trust.saw(id) ? id : null);
  }

  /** For one call that only reads: it ends within seconds. */
  AdminServiceGrpc.AdminServiceBlockingStub admin() {
    return asOperator(reading());
  }

  /** The nodes that this one knows, itself included. */
  List<NodeInfo> nodes() {
    return admin().listNodes(ListNodesRequest.getDefaultInstance()).getNodesList();
  }

  /** Proves the call as well, if there is an operator's key. */
  private <S extends AbstractStub<S>> S asOperator(S stub) {
    Path operator = credentials.operator();
    if (operator == null) {
      return stub;
    }
    try {
      return stub.withInterceptors(proof(OperatorOption.load(operator)));
    } catch (IOException e) {
      throw new ConfigException(operator + ": cannot be read: " + e.getMessage(), e);
    }
  }

  private AdminServiceGrpc.AdminServiceBlockingStub reading() {
    return AdminServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(READ_SECONDS, TimeUnit.SECONDS);
  }

  /** For the one call that comes next. */
  private OperatorProof proof(Identity by) {
    return new OperatorProof(by, reading().challenge(ChallengeRequest.getDefaultInstance()));
  }

  /** For a health check: it ends within a moment. */
  HealthGrpc.HealthBlockingStub health() {
    return HealthGrpc.newBlockingStub(channel).withDeadlineAfter(HEALTH_SECONDS, TimeUnit.SECONDS);
  }

  /** For inference; the caller sets the deadline. */
  GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub inference() {
    return GRPCInferenceServiceGrpc.newBlockingStub(channel);
  }

  /** For one call that changes something; ends when the node ends it. */
  AdminServiceGrpc.AdminServiceBlockingV2Stub proven(Identity by) {
    return AdminServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** A stub for one call that attaches or detaches an engine; ends when the node ends it. */
  EngineServiceGrpc.EngineServiceBlockingV2Stub engines(Identity by) {
    return EngineServiceGrpc.newBlockingV2Stub(channel).withInterceptors(proof(by));
  }

  /** The engines that are attached to this node. */
  ListEnginesResponse listEngines() {
    return asOperator(
            EngineServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(READ_SECONDS, TimeUnit.SECONDS))
        .listEngines(ListEnginesRequest.getDefaultInstance());
  }

  /** For one call about how policy stands. */
  PolicyServiceGrpc.PolicyServiceBlockingStub policyStatus() {
    return asOperator(policy());
  }

  /** For proposals, which prove themselves: they end within seconds. */
  PolicyServiceGrpc.PolicyServiceBlockingStub policy() {
    return PolicyServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(READ_SECONDS, TimeUnit.SECONDS);
  }

  /** For one call that reads all of policy. */
  PolicyServiceGrpc.PolicyServiceBlockingStub provenPolicy(Identity by) {
    return policy().withInterceptors(proof(by));
  }

  /** For one call about jobs that ends within seconds. */
  JobServiceGrpc.JobServiceBlockingStub jobs() {
    return JobServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(READ_SECONDS, TimeUnit.SECONDS);
  }

  /** For jobs that are sent, watched or read: ends when the node ends it. */
  JobServiceGrpc.JobServiceBlockingV2Stub jobStreams() {
    return JobServiceGrpc.newBlockingV2Stub(channel);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /** Turns a failure to connect into a line that names the node and the cure. */
  private final class SayWhere implements ClientInterceptor {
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
                  super.onClose(explain(status), trailers);
                }
              },
              headers);
        }
      };
    }

    private Status explain(Status status) {
      Throwable cause = status.getCause();
      CertificateException untrusted =
          cause == null ? null : ErrorText.find(cause, CertificateException.class);
      boolean usualRestPort = address.endpoint().port() == NodeAddress.REST_PORT;
      if (untrusted != null && !usualRestPort) {
        return Status.UNAUTHENTICATED.withDescription(untrusted.getMessage());
      }
      String description = String.valueOf(status.getDescription());
      if (untrusted != null || description.contains("invalid content-type")) {
        return status.withDescription(
            "%s is the REST port; commands use %d, or what api.port says there"
                .formatted(address.endpoint(), NodeAddress.PORT));
      }
      if (status.getCode() == Status.Code.UNAVAILABLE && cause != null) {
        String reason =
            ErrorText.find(cause, ConnectException.class) != null
                    || ErrorText.find(cause, UnknownHostException.class) != null
                ? "; is the node up? start it with: rhizome up DIR"
                : "; the connection broke: " + cause.getMessage();
        return status.withDescription("cannot reach " + address + reason);
      }
      if (trust == null && description.contains("closed for unknown reason")) {
        return status.withDescription(
            "%s closed the connection; if it speaks TLS, pass %s"
                .formatted(address, address.endpoint()));
      }
      if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
        return status.withDescription("no answer from " + address + " in time");
      }
      return status;
    }
  }
}
