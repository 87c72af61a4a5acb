// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.mesh.v1.CollectTicketsRequest;
import io.rhizome.mesh.v1.CollectTicketsResponse;
import io.rhizome.mesh.v1.DialBackRequest;
import io.rhizome.mesh.v1.DialBackResponse;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.OpenCircuitResponse;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.Circuits;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.RelayTicket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The calls with which peers use this node as a relay, and find out whether they need one. */
final class RelayService extends RelayServiceGrpc.RelayServiceImplBase {
  private final Circuits circuits;
  private final Supplier<@Nullable CircuitChain> chain;
  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;
  private final Set<NodeId> dialling = ConcurrentHashMap.newKeySet();

  RelayService(
      Circuits circuits,
      Supplier<@Nullable CircuitChain> chain,
      MeshChannels channels,
      Supplier<MembershipView> membership) {
    this.chain = chain;
    this.circuits = circuits;
    this.channels = channels;
    this.membership = membership;
  }

  @Override
  public void openCircuit(OpenCircuitRequest request, StreamObserver<OpenCircuitResponse> reply) {
    try {
      RelayPath rest = readPath(request);
      CircuitChain started = chain.get();
      if (started == null) {
        throw unavailable("this node is starting");
      }
      RelayTicket ticket = started.open(CallingPeer.KEY.get(), rest, request);
      reply.onNext(OpenCircuitResponse.newBuilder().setTicket(ticket.secret()).build());
      reply.onCompleted();
    } catch (StatusException e) {
      reply.onError(e);
    }
  }

  private static RelayPath readPath(OpenCircuitRequest request) throws StatusException {
    if (request.getOnwardCount() + 2 > RelayPath.MAX_LINKS) {
      throw Status.INVALID_ARGUMENT
          .withDescription(
              "onward has %d relays; a path has at most %d links"
                  .formatted(request.getOnwardCount(), RelayPath.MAX_LINKS))
          .asException();
    }
    List<NodeId> onward = new ArrayList<>();
    for (ByteString id : request.getOnwardList()) {
      onward.add(readId("onward", id));
    }
    return new RelayPath(onward, readId("target", request.getTarget()));
  }

  private static NodeId readId(String field, ByteString id) throws StatusException {
    if (id.size() != NodeId.BYTES) {
      throw Status.INVALID_ARGUMENT
          .withDescription(
              "%s has %d bytes; a node id has %d".formatted(field, id.size(), NodeId.BYTES))
          .asException();
    }
    return NodeId.of(id.toByteArray());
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
