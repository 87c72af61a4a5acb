// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh.relay;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CollectTicketsRequest;
import io.rhizome.mesh.v1.CollectTicketsResponse;
import io.rhizome.mesh.v1.DialBackRequest;
import io.rhizome.mesh.v1.DialBackResponse;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.OpenCircuitResponse;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.core.mesh.CallingPeer;
import io.rhizome.node.core.mesh.Circuits;
import io.rhizome.node.core.mesh.MeshChannels;
import io.rhizome.node.core.mesh.RelayTicket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** The calls with which peers use this node as a relay, and find out whether they need one. */
final class RelayService extends RelayServiceGrpc.RelayServiceImplBase {
  private final Circuits circuits;
  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;
  private final Set<NodeId> dialling = ConcurrentHashMap.newKeySet();

  RelayService(Circuits circuits, MeshChannels channels, Supplier<MembershipView> membership) {
    this.circuits = circuits;
    this.channels = channels;
    this.membership = membership;
  }

  @Override
  public void openCircuit(OpenCircuitRequest request, StreamObserver<OpenCircuitResponse> reply) {
    try {
      if (request.getTarget().size() != NodeId.BYTES) {
        throw Status.INVALID_ARGUMENT
            .withDescription(
                "target has %d bytes; a node id has %d"
                    .formatted(request.getTarget().size(), NodeId.BYTES))
            .asException();
      }
      RelayTicket ticket =
          circuits.open(CallingPeer.KEY.get(), NodeId.of(request.getTarget().toByteArray()));
      reply.onNext(OpenCircuitResponse.newBuilder().setTicket(ticket.secret()).build());
      reply.onCompleted();
    } catch (StatusException e) {
      reply.onError(e);
    }
  }

  @Override
  public void collectTickets(
      CollectTicketsRequest request, StreamObserver<CollectTicketsResponse> reply) {
    CollectTicketsResponse.Builder tickets = CollectTicketsResponse.newBuilder();
    circuits.collect(CallingPeer.KEY.get()).forEach(ticket -> tickets.addTickets(ticket.secret()));
    reply.onNext(tickets.build());
    reply.onCompleted();
  }

  @Override
  public void dialBack(DialBackRequest request, StreamObserver<DialBackResponse> reply) {
    NodeId id = CallingPeer.KEY.get();
    Member caller = membership.get().members().get(id);
    if (caller == null || !caller.state().mesh().toString().equals(request.getAddress())) {
      reply.onError(unavailable("gossip has not brought the caller's address yet"));
    } else if (!dialling.add(id)) {
      reply.onError(unavailable("an earlier attempt is still running"));
    } else {
      channels.tryDirect(
          caller,
          reached -> {
            dialling.remove(id);
            reply.onNext(DialBackResponse.newBuilder().setReached(reached).build());
            reply.onCompleted();
          });
    }
  }

  private static StatusException unavailable(String why) {
    return Status.UNAVAILABLE.withDescription(why).asException();
  }
}
