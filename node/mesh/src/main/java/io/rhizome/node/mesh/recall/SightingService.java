// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.RecallRequest;
import io.rhizome.mesh.v1.SightingList;
import io.rhizome.mesh.v1.SightingServiceGrpc;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.SightingMessages;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.v1.NodeInfo;
import java.util.Map;

/** Tells peers what this node remembers of absent members. Does not block. */
final class SightingService extends SightingServiceGrpc.SightingServiceImplBase {
  /** The size at which an answer ends. The caller asks again for the rest. */
  private static final int MAX_ANSWER_BYTES = 128 << 10;

  private final Sightings sightings;

  SightingService(Sightings sightings) {
    this.sightings = sightings;
  }

  @Override
  public void recall(RecallRequest request, StreamObserver<SightingList> observer) {
    try {
      observer.onNext(answer(request));
      observer.onCompleted();
    } catch (IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
    }
  }

  SightingList answer(RecallRequest request) {
    Map<NodeId, Sighting> own = sightings.current();
    SightingList.Builder answer = SightingList.newBuilder();
    int bytes = 0;
    for (RecallRequest.Known known : request.getMembersList()) {
      Sighting last = own.get(NodeId.parse(known.getNodeId()));
      if (bytes < MAX_ANSWER_BYTES
          && last != null
          && !last.presence().isPresent()
          && last.isAfter(known.getIncarnation(), known.getLastSeenMillis())) {
        NodeInfo message = SightingMessages.toMessage(last);
        answer.addMembers(message);
        bytes += message.getSerializedSize();
      }
    }
    return answer.build();
  }
}
