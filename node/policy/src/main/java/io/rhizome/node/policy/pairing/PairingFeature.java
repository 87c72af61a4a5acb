// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.text.Excerpt;
import io.rhizome.v1.CodeInfo;
import io.rhizome.v1.CreateCodeRequest;
import io.rhizome.v1.GetCodeRequest;
import io.rhizome.v1.PairingServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Makes pairing codes for operators, and redeems them on the mesh port. */
public final class PairingFeature extends PairingServiceGrpc.PairingServiceImplBase
    implements Feature {
  /** After this time without the voters, a code would most likely fail when it is used. */
  private static final Duration POLICY_OVERDUE = Duration.ofSeconds(15);

  private static final int MAX_OTHER_SEEDS = 4;

  private final NodeId self;
  private final NodeConfig config;
  private final NodeAdvertisement advertisement;
  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final PolicyStore policy;
  private final EventSink events;
  private final NodeRuntime runtime;
  private final Executor blocking;
  private final PairingCodes codes;

  public PairingFeature(
      NodeId self,
      PairingCodes codes,
      NodeConfig config,
      NodeAdvertisement advertisement,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PolicyStore policy,
      EventSink events,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.config = config;
    this.advertisement = advertisement;
    this.membership = membership;
    this.enrolled = enrolled;
    this.policy = policy;
    this.events = events;
    this.runtime = runtime;
    this.blocking = blocking;
    this.codes = codes;
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(
        PeerService.forStrangers(
            new ExchangeService(
                self, codes, policy, this::describeHost, events, runtime, blocking)));
  }

  private ExchangeService.Host describeHost() {

    NodeAddress api =
        new NodeAddress(
            advertisement.api(),
            config.apiPlaintext() ? NodeAddress.Transport.PLAIN : NodeAddress.Transport.TLS,
            config.apiPlaintext() || config.apiCertificate() != null ? null : self);
    return new ExchangeService.Host(
        api.toString(),
        config.api().onLoopback() || config.http().onLoopback() || config.apiPlaintext(),
        membership.get().members().values().stream()
            .filter(member -> !member.id().equals(self) && member.status().usable())
            .filter(member -> !NodeAddress.isLoopback(member.state().mesh().host()))
            .limit(MAX_OTHER_SEEDS)
            .map(member ->
                JoinSeed.newBuilder()
                    .setAddress(member.state().mesh().toString())
                    .addAllOtherHosts(MemberAddresses.otherHosts(member.state().labels()))
                    .setNode(ByteString.copyFrom(member.id().bytes()))
                    .build())
            .toList());
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(
            this,
            MethodPermissions.forOperators()
                .allow(Permission.OBSERVE, PairingServiceGrpc.getGetCodeMethod())));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new PairingEndpoints(
            routes,
            () -> enrolled.current().mesh().orElse(""),
            policy::snapshot,
            runtime::wallMillis,
            this::create,
            this::withdraw)
        .add();
  }

  @Override
  public void createCode(CreateCodeRequest request, StreamObserver<CodeInfo> observer) {
    UnaryResponses.send(create(request), observer);
  }

  private CompletableFuture<CodeInfo> create(CreateCodeRequest request) {
    PairingOffer offer;
    try {
      offer = new PairingOffer(request);
    } catch (IllegalArgumentException e) {
      return fail(Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
    }
    if (policy.status().overdueNanos() > POLICY_OVERDUE.toNanos()) {
      return fail(
          Status.UNAVAILABLE,
          "no machine can be paired, because this node reaches no majority of the voters; `rhizome status` gives the remedy");
    }
    OpenCode open = codes.create(offer);
    return CompletableFuture.completedFuture(describe(open).setCode(open.code.text()).build());
  }

  @Override
  public void getCode(GetCodeRequest request, StreamObserver<CodeInfo> observer) {
    UnaryResponses.send(find(request.getId()), observer);
  }

  private CompletableFuture<CodeInfo> withdraw(String id) {
    codes.find(id).ifPresent(OpenCode::withdraw);
    return find(id);
  }

  private CompletableFuture<CodeInfo> find(String id) {
    return codes
        .find(id)
        .map(open -> CompletableFuture.completedFuture(describe(open).build()))
        .orElseGet(() ->
            fail(
                Status.NOT_FOUND,
                "this node has no code with the id %s; a restart ends all codes"
                    .formatted(Excerpt.of(id))));
  }

  private CodeInfo.Builder describe(OpenCode open) {
    Endpoint mesh = advertisement.mesh();
    return open.describe(codes.now()).toBuilder()
        .setAddress(mesh.toString())
        .addAllOtherAddresses(
            advertisement.otherHosts().stream()
                .map(host -> new Endpoint(host, mesh.port()).toString())
                .toList());
  }

  private static CompletableFuture<CodeInfo> fail(Status status, String description) {
    return CompletableFuture.failedFuture(status.withDescription(description).asRuntimeException());
  }
}
