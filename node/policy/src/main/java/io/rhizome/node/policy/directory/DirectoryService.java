// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.DirectoryServiceGrpc;
import io.rhizome.mesh.v1.FindMembersRequest;
import io.rhizome.mesh.v1.FindMembersResponse;
import io.rhizome.mesh.v1.ListAdmissionsRequest;
import io.rhizome.mesh.v1.ListAdmissionsResponse;
import io.rhizome.mesh.v1.ListMeetingPointsRequest;
import io.rhizome.mesh.v1.MeetingPoints;
import io.rhizome.node.mesh.members.FarMembers.Question;
import io.rhizome.node.mesh.members.FarMembers.Subject;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.origins.FarEnrollments;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Serves {@code rhizome.mesh.v1.DirectoryService}. Reads all members, so it needs a thread that may
 * block.
 */
final class DirectoryService extends DirectoryServiceGrpc.DirectoryServiceImplBase {
  private final DirectoryQueries answers;
  private final DirectoryClient sites;
  private final FarEnrollments enrollments;

  DirectoryService(DirectoryQueries answers, DirectoryClient sites, FarEnrollments enrollments) {
    this.enrollments = enrollments;
    this.answers = answers;
    this.sites = sites;
  }

  @Override
  public void findMembers(
      FindMembersRequest request, StreamObserver<FindMembersResponse> observer) {
    Subject subject;
    try {
      subject = Subject.valueOf(request.getSubject());
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription("subject must be one of " + List.of(Subject.values()))
              .asException());
      return;
    }
    NodeId caller = CallingPeer.KEY.get();
    // The members of a fleet have the same models, whose ids fill most of the answer.
    ((ServerCallStreamObserver<FindMembersResponse>) observer).setCompression("gzip");
    FindMembersResponse.Builder response =
        answers
            .find(
                caller,
                sites.siteOf(caller),
                new Question(subject, request.getName(), request.getVersion()))
            .toBuilder();
    if (request.getTakesEnrollments() && subject != Subject.ALL) {
      Set<Long> known = new HashSet<>(request.getKnownList());
      // A node that has just connected to the caller may not have been seen here.
      (subject == Subject.NODE
              ? Stream.of(request.getName())
              : response.getMembersList().stream().map(member -> member.getInfo().getNodeId()))
          .flatMap(DirectoryService::parseId)
          .filter(node -> !known.contains(node.prefix()))
          .limit(FarEnrollments.MAX_KEPT)
          .toList()
          .forEach(node -> enrollments.witness(node).ifPresent(response::addEnrollments));
    }
    observer.onNext(response.build());
    observer.onCompleted();
  }

  private static Stream<NodeId> parseId(String text) {
    try {
      return Stream.of(NodeId.parse(text));
    } catch (IllegalArgumentException e) {
      return Stream.empty();
    }
  }

  @Override
  public void listAdmissions(
      ListAdmissionsRequest request, StreamObserver<ListAdmissionsResponse> observer) {
    ((ServerCallStreamObserver<ListAdmissionsResponse>) observer).setCompression("gzip");
    observer.onNext(enrollments.pageAfter(request.getAfter()));
    observer.onCompleted();
  }

  @Override
  public void listMeetingPoints(
      ListMeetingPointsRequest request, StreamObserver<MeetingPoints> observer) {
    answers
        .meetingPoints()
        .ifPresentOrElse(
            points -> {
              observer.onNext(points);
              observer.onCompleted();
            },
            () ->
                observer.onError(
                    Status.UNAVAILABLE.withDescription("most leaves are away").asException()));
  }
}
