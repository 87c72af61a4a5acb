// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.grpc.MethodDescriptor;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import io.rhizome.mesh.v1.DirectoryServiceGrpc;
import io.rhizome.mesh.v1.FarMember;
import io.rhizome.mesh.v1.FindMembersRequest;
import io.rhizome.mesh.v1.FindMembersResponse;
import io.rhizome.mesh.v1.ListMeetingPointsRequest;
import io.rhizome.mesh.v1.MeetingPoints;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.FarMembers.Question;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.SightingMessages;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.origins.FarEnrollments;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Asks the nodes that are no leaves. Thread-safe; does not block. */
final class DirectoryClient implements FarMembers.Directory {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final long IN_USE_NANOS = TimeUnit.MINUTES.toNanos(2);
  private static final int ATTEMPTS = 2;

  private final Supplier<MembershipView> membership;
  private final Supplier<Enrollments> enrollments;
  private final MeshChannels channels;
  private final FarEnrollments farEnrollments;
  private final Supplier<Set<NodeId>> fetched;
  private final Executor blocking;
  private final EnrollmentPages pages;
  private volatile Core core = new Core(-1, false);

  /**
   * Whether one version of policy enrolls a node that is no leaf. Without one, gossip follows all.
   */
  private record Core(long version, boolean exists) {}

  DirectoryClient(
      Supplier<MembershipView> membership,
      Supplier<Enrollments> enrollments,
      MeshChannels channels,
      FarEnrollments farEnrollments,
      Supplier<Set<NodeId>> fetched,
      Executor blocking,
      LongSupplier nanoClock) {
    this.farEnrollments = farEnrollments;
    this.fetched = fetched;
    this.blocking = blocking;
    pages =
        new EnrollmentPages(
            farEnrollments,
            request -> call(DirectoryServiceGrpc.getListAdmissionsMethod(), request),
            blocking,
            nanoClock);
    this.membership = membership;
    this.enrollments = enrollments;
    this.channels = channels;
  }

  EnrollmentPages pages() {
    return pages;
  }

  String siteOf(NodeId node) {
    return channels.links().traffic().siteOf(node);
  }

  private boolean isAtLeaf(NodeId node) {
    return channels.links().prices().isLeaf(siteOf(node));
  }

  @Override
  public boolean isLeaf() {
    if (!channels.links().prices().isLeaf(channels.links().traffic().site())) {
      return false;
    }
    Enrollments now = enrollments.get();
    Core known = core;
    if (known.version() != now.policy().version()) {
      known =
          new Core(
              now.policy().version(), now.nodes().stream().anyMatch(node -> !isAtLeaf(node.id())));
      core = known;
    }
    return known.exists();
  }

  @Override
  public boolean isFar(NodeId node) {
    return isLeaf()
        && (enrollments.get().mayBeFarNode(node)
            || (isAtLeaf(node) && !siteOf(node).equals(channels.links().traffic().site())));
  }

  @Override
  public boolean isInUse(NodeId node) {
    return channels.silentNanos(node) < IN_USE_NANOS;
  }

  /** The members that can be asked. The order stays the same, so that one connection is enough. */
  List<NodeId> directories() {
    MembershipView view = membership.get();
    return view.members().values().stream()
        .filter(member -> member.status().usable() && !isAtLeaf(member.id()))
        .sorted(
            Comparator.comparing(
                    (Member member) -> !member.reachability().equals(Reachability.DIRECT))
                .thenComparing(member -> member.relaying().dialsOutOnly())
                .thenComparingLong(member -> member.id().prefix() ^ view.self().prefix()))
        .map(Member::id)
        .toList();
  }

  @Override
  public CompletableFuture<List<Member>> ask(Question question) {
    boolean all = question.subject() == FarMembers.Subject.ALL;
    Set<NodeId> known = farEnrollments.keptNodes();
    known.retainAll(fetched.get());
    FindMembersRequest request =
        FindMembersRequest.newBuilder()
            .setTakesEnrollments(!all && enrollments.get().isProtected())
            .addAllKnown(
                known.stream().limit(FarEnrollments.MAX_PASSED).map(NodeId::prefix).toList())
            .setSubject(question.subject().name())
            .setName(question.name())
            .setVersion(question.version())
            .build();
    CompletableFuture<Void> listed =
        all && enrollments.get().policy().lacksFarNodes()
            ? pages.fetchAll()
            : CompletableFuture.completedFuture(null);
    return listed
        .thenCompose(done -> find(request))
        .thenApply(response ->
            response.getMembersList().stream()
                .map(DirectoryClient::read)
                .filter(member -> enrollments.get().isNode(member.id()) && isFar(member.id()))
                .toList());
  }

  /** Learns the enrollment of one node, which may be this one. */
  CompletableFuture<?> askForEnrollment(NodeId node) {
    return find(
        FindMembersRequest.newBuilder()
            .setSubject(FarMembers.Subject.NODE.name())
            .setName(node.toString())
            .setTakesEnrollments(true)
            .build());
  }

  private CompletableFuture<FindMembersResponse> find(FindMembersRequest request) {
    return call(DirectoryServiceGrpc.getFindMembersMethod(), request)
        .thenCompose(response ->
            response.getEnrollmentsCount() == 0
                ? CompletableFuture.completedFuture(response)
                : CompletableFuture.runAsync(
                        () -> farEnrollments.learn(response.getEnrollmentsList()), blocking)
                    .thenApply(done -> response));
  }

  CompletableFuture<MeetingPoints> askForMeetingPoints() {
    return call(
        DirectoryServiceGrpc.getListMeetingPointsMethod(),
        ListMeetingPointsRequest.getDefaultInstance());
  }

  private <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
    CompletableFuture<R> answer =
        CompletableFuture.failedFuture(new IOException("no directory is in reach"));
    for (NodeId peer : directories().stream().limit(ATTEMPTS).toList()) {
      answer =
          answer.exceptionallyCompose(failure ->
              channels.calls(Lane.CONTROL).call(peer, method, request, PeerCalls.within(TIMEOUT)));
    }
    return answer;
  }

  /**
   * Decodes a member, whose protocol the directory does not tell. Throws {@link
   * IllegalArgumentException} if a field is malformed.
   */
  static Member read(FarMember message) {
    Sighting seen = SightingMessages.fromMessage(message.getInfo());
    Member.Status status =
        switch (seen.presence()) {
          case ALIVE -> Member.Status.ALIVE;
          case SUSPECT -> Member.Status.SUSPECT;
          case LEFT -> Member.Status.LEFT;
          case DEAD, ABSENT -> Member.Status.DEAD;
        };
    return new Member(
        seen.id(),
        status,
        seen.incarnation(),
        seen.state(),
        -1,
        status.usable() ? Reachability.DIRECT : Reachability.NONE,
        null,
        new Relaying(
            message.getRelaysList().stream().map(relay -> NodeId.of(relay.toByteArray())).toList()),
        Member.OLDEST_PROTOCOL);
  }
}
