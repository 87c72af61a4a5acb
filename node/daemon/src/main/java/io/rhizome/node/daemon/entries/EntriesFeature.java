// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.dispatch.EngineNames;
import io.rhizome.node.serving.ports.grpc.AccessGuard;
import io.rhizome.store.Digest;
import io.rhizome.v1.EntryList;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.ListEntriesRequest;
import io.rhizome.v1.ListEntriesResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** Answers the probes of clients that move, and lists the entries for them. */
public final class EntriesFeature extends EntryServiceGrpc.EntryServiceImplBase implements Feature {
  private static final int MAX_UNLISTED_IDS = 64;

  private final ThisNode self;
  private final NodeConfig config;
  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final Access access;
  private final PolicyRouting routing;
  private final ModelNames names;
  private final EngineNames engineNames;
  private final NodeRuntime runtime;
  private final IntSupplier httpPort;
  private final BooleanSupplier ready;
  private final PairedComputers paired;

  /**
   * Creates the feature.
   *
   * @param httpPort the bound HTTP port; read only once the node is ready
   * @param ready whether clients should use this node
   */
  public EntriesFeature(
      ThisNode self,
      NodeConfig config,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      Access access,
      PolicyRouting routing,
      ModelNames names,
      EngineNames engineNames,
      PairedComputers paired,
      NodeRuntime runtime,
      IntSupplier httpPort,
      BooleanSupplier ready) {
    this.self = self;
    this.config = config;
    this.membership = membership;
    this.enrolled = enrolled;
    this.access = access;
    this.routing = routing;
    this.names = names;
    this.engineNames = engineNames;
    this.runtime = runtime;
    this.httpPort = httpPort;
    this.ready = ready;
    this.paired = paired;
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(
            this,
            MethodPermissions.forClients()
                .allow(Permission.MODELS, EntryServiceGrpc.getListEntriesMethod())));
  }

  @Override
  public void listEntries(ListEntriesRequest request, StreamObserver<ListEntriesResponse> out) {
    if (!ready.getAsBoolean()) {
      out.onError(Status.UNAVAILABLE.withDescription("the node is not ready").asException());
      return;
    }
    Caller caller = AccessGuard.CALLER.get();
    if (!caller.pairedKey().isEmpty()) {
      paired.onProbe(runtime.wallMillis(), caller.pairedKey(), request.getMachine());
    }
    NodeConfig.Http http = config.http();
    boolean hidden = http.onLoopback() && !config.api().bind().equals(http.bind());
    ListEntriesResponse.Builder answer =
        ListEntriesResponse.newBuilder()
            .setSite(self.site())
            .setHttpPort(hidden ? 0 : httpPort.getAsInt())
            .setHttpTls(!http.plaintext());
    if (request.getWantsList()) {
      addList(request, caller, answer);
    }
    out.onNext(answer.build());
    out.onCompleted();
  }

  private void addList(
      ListEntriesRequest request, Caller caller, ListEntriesResponse.Builder answer) {
    MembershipView view = membership.get();
    TenantRoutes routes = new TenantRoutes(access, routing, names, engineNames, caller, view);
    EntryList list =
        EntryList.newBuilder()
            .addAllNodes(EntrySelection.of(view, routes::mayEnterAt))
            .addAllUnrepeatableModels(routes.unrepeatableModels())
            .build();
    answer.setDigest(ByteBuffer.wrap(Digest.sha256(list.toByteArray()).bytes()).getLong());
    if (answer.getDigest() != request.getKnownDigest()) {
      answer.setList(list);
    }
    request.getUnlistedIdsList().stream()
        .limit(MAX_UNLISTED_IDS)
        .filter(id -> isRemoved(id, view, routes))
        .forEach(answer::addRemovedIds);
  }

  private boolean isRemoved(ByteString bytes, MembershipView view, TenantRoutes routes) {
    if (bytes.size() != NodeId.BYTES) {
      return true;
    }
    NodeId id = NodeId.of(bytes.toByteArray());
    Enrollments known = enrolled.current();
    return (!known.isNode(id) && !known.mayBeFarNode(id))
        || view.member(id).filter(member -> !routes.mayEnterAt(member)).isPresent();
  }
}
