// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.DatedReferenceChange;
import io.rhizome.mesh.v1.DriftPeerServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.drift.DriftDetector;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ports.grpc.RelayedCommands;
import io.rhizome.v1.DriftAnswer;
import io.rhizome.v1.DriftQuery;
import io.rhizome.v1.DriftServiceGrpc;
import io.rhizome.v1.ReferenceChange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code rhizome.v1.DriftService}, which passes calls to the owners of sites. Does not block. */
final class DriftService extends DriftServiceGrpc.DriftServiceImplBase {
  private static final int MAX_CHANGE_BYTES = 1 << 20;
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, DriftServiceGrpc.getListDriftMethod())
          .largeRequests(MAX_CHANGE_BYTES, DriftServiceGrpc.getSetReferenceMethod());

  private final NodeId self;
  private final Membership membership;
  private final PeerCalls peers;
  private final PeerCalls samplePeers;
  private final PolicyRouting routing;
  private final Ingress ingress;
  private final NodeRuntime runtime;
  private final MeshReports reports;
  private final DriftKeeper keeper;

  DriftService(
      NodeId self,
      MeshReports reports,
      DriftKeeper keeper,
      Membership membership,
      PeerCalls peers,
      PeerCalls samplePeers,
      PolicyRouting routing,
      Ingress ingress,
      NodeRuntime runtime) {
    this.self = self;
    this.membership = membership;
    this.peers = peers;
    this.samplePeers = samplePeers;
    this.routing = routing;
    this.ingress = ingress;
    this.runtime = runtime;
    this.reports = reports;
    this.keeper = keeper;
  }

  @Override
  public void listDrift(DriftQuery asked, StreamObserver<DriftAnswer> observer) {
    if (RelayedCommands.isRelayedCall()) {
      // The answer has features that must stay at this site, and the relaying peer may be
      // elsewhere.
      observer.onError(
          Status.FAILED_PRECONDITION
              .withDescription("queries for drift are not relayed; ask any node directly")
              .asRuntimeException());
      return;
    }
    DriftQuery query = asked.toBuilder().setModel(ingress.ownName(asked.getModel())).build();
    UnaryResponses.send(
        askSites(
            query.hasSite() ? query.getSite() : null,
            owners -> firstAnswer(owners, owner -> list(owner, query))),
        observer);
  }

  private CompletableFuture<DriftAnswer> list(NodeId owner, DriftQuery query) {
    return owner.equals(self)
        ? CompletableFuture.completedFuture(keeper.list(query, owner))
        : samplePeers.call(
            owner,
            DriftPeerServiceGrpc.getListSiteDriftMethod(),
            query,
            PeerCalls.within(DriftKeeper.CALL_TIMEOUT));
  }

  @Override
  public void setReference(ReferenceChange change, StreamObserver<DriftAnswer> observer) {
    boolean hasData = change.getInputsCount() + change.getOutputsCount() > 0;
    if (change.getModel().isEmpty()
        || (hasData && change.getVersion() == 0)
        || Stream.of(change.getInputsCount(), change.getOutputsCount())
            .anyMatch(count -> count != 0 && count != DriftDetector.REFERENCE_BLOCKS)) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription(
                  "a reference needs a model, and with summaries a version and eight of each kind")
              .asRuntimeException());
      return;
    }
    DatedReferenceChange command =
        DatedReferenceChange.newBuilder()
            .setChange(change.toBuilder().setModel(ingress.ownName(change.getModel())))
            .setTimeMillis(runtime.wallMillis())
            .build();
    UnaryResponses.send(
        askSites(
            change.hasSite() ? change.getSite() : null,
            owners -> {
              Map<NodeId, CompletableFuture<DriftAnswer>> calls = new HashMap<>();
              owners.forEach(owner ->
                  calls.put(
                      owner,
                      change(
                          owner,
                          command,
                          hasData
                              ? List.of(change.getModel(), command.getChange().getModel())
                              : List.of())));
              return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new))
                  .handle((done, oneFailed) -> owners)
                  .thenCompose(ended -> firstAnswer(ended, calls::get));
            }),
        observer);
  }

  /** Sends a command, unless the routes of a name keep its summaries from the owner. */
  private CompletableFuture<DriftAnswer> change(
      NodeId owner, DatedReferenceChange command, List<String> routedNames) {
    Optional<Member> member = membership.get().member(owner);
    String denialReason =
        member.isPresent()
            ? denialReason(routedNames, member.get())
            : routedNames.isEmpty() ? null : "its owner has left";
    if (denialReason != null) {
      return CompletableFuture.failedFuture(
          Status.PERMISSION_DENIED.withDescription(denialReason).asRuntimeException());
    }
    return owner.equals(self)
        ? keeper.change(command)
        : peers
            .restrictRelays(peer -> relay -> denialReason(routedNames, relay))
            .call(
                owner,
                DriftPeerServiceGrpc.getSetSiteReferenceMethod(),
                command,
                PeerCalls.within(DriftKeeper.CALL_TIMEOUT));
  }

  private @Nullable String denialReason(List<String> routedNames, Member member) {
    for (String name : routedNames) {
      String denialReason = routing.checkRelay(name, member);
      if (denialReason != null) {
        return denialReason;
      }
    }
    return null;
  }

  private static CompletableFuture<DriftAnswer> firstAnswer(
      List<NodeId> owners, Function<NodeId, CompletableFuture<DriftAnswer>> ask) {
    CompletableFuture<DriftAnswer> answer =
        CompletableFuture.failedFuture(
            Status.UNAVAILABLE.withDescription("it is away").asRuntimeException());
    for (NodeId owner : owners) {
      answer = answer.exceptionallyCompose(failure -> ask.apply(owner));
    }
    return answer;
  }

  /**
   * Merges the answers of one site's owners, or of all sites'. A failed site is listed as missing.
   */
  private CompletableFuture<DriftAnswer> askSites(
      @Nullable String only, Function<List<NodeId>, CompletableFuture<DriftAnswer>> ask) {
    ReportOwners owners = reports.owners();
    if (only != null && !owners.sites().contains(only)) {
      return CompletableFuture.failedFuture(
          Status.INVALID_ARGUMENT
              .withDescription(
                  "no site has that name; the mesh has " + String.join(", ", owners.sites()))
              .asRuntimeException());
    }
    CompletableFuture<DriftAnswer.Builder> merged =
        CompletableFuture.completedFuture(DriftAnswer.newBuilder());
    for (String site : only == null ? owners.sites() : Set.of(only)) {
      CompletableFuture<DriftAnswer> answer =
          ask.apply(owners.ofSite(site).stream().map(ReportingNode::id).toList())
              .exceptionally(failure -> missing(site, Status.fromThrowable(failure)));
      merged = merged.thenCombine(answer, DriftAnswer.Builder::mergeFrom);
    }
    return merged.thenApply(DriftAnswer.Builder::build);
  }

  private static DriftAnswer missing(String site, Status why) {
    return DriftAnswer.newBuilder()
        .addMissing(
            (site.isEmpty() ? "nodes without a site" : "site " + site)
                + ": "
                + Objects.requireNonNullElse(why.getDescription(), why.getCode()))
        .build();
  }
}
