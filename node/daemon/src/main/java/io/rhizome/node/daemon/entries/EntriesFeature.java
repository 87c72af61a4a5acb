// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.serving.ports.grpc.AccessGuard;
import io.rhizome.store.Digest;
import io.rhizome.v1.EntryList;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.ListEntriesRequest;
import io.rhizome.v1.ListEntriesResponse;
import io.rhizome.v1.PairedComputer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** Answers the probes of clients that move, and lists the entries for them. */
public final class EntriesFeature extends EntryServiceGrpc.EntryServiceImplBase implements Feature {
  private static final int MAX_UNLISTED_IDS = 64;

  private final EntriesContext node;
  private final IntSupplier httpPort;
  private final BooleanSupplier ready;
  private final PairedComputers paired;

  /**
   * Creates the feature.
   *
   * @param httpPort the bound HTTP port; read only once the node is ready
   * @param ready whether clients should use this node
   */
  public EntriesFeature(EntriesContext node, IntSupplier httpPort, BooleanSupplier ready) {
    this.node = node;
    this.httpPort = httpPort;
    this.ready = ready;
    paired = new PairedComputers(node.state(), node.access()::pairedKeys, node.blocking());
  }

  /** Returns the computers that a pairing code has made clients. */
  public List<PairedComputer> pairedComputers() {
    return paired.list();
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
      paired.onProbe(node.runtime().wallMillis(), caller.pairedKey(), request.getMachine());
    }
    NodeConfig.Http http = node.config().http();
    boolean hidden = http.onLoopback() && !node.config().api().bind().equals(http.bind());
    ListEntriesResponse.Builder answer =
        ListEntriesResponse.newBuilder()
            .setSite(node.advertisement().labels().getOrDefault("site", ""))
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
    MembershipView view = node.membership().get();
    TenantRoutes routes = new TenantRoutes(node, caller, view);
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
    Enrollments known = node.enrolled().current();
    return (!known.isNode(id) && !known.mayBeFarNode(id))
        || view.member(id).filter(member -> !routes.mayEnterAt(member)).isPresent();
  }
}
