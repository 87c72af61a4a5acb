// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.mesh.paths.PeerPaths;
import io.rhizome.node.mesh.transport.Circuits;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.RelayTicket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens this relay's part of a path, and asks the next relay for the rest. The circuits of all
 * relays then carry one TLS connection between the ends. A relay never chooses a node itself, since
 * only the caller knows which ones its data may pass. Thread-safe; does not block.
 */
final class CircuitChain {
  private static final Logger log = LoggerFactory.getLogger(CircuitChain.class);
  private static final Duration OPEN_TIME = Duration.ofSeconds(3);

  private final Circuits circuits;
  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;
  private final Executor blocking;
  private final Consumer<RelayTicket> serveHere;

  /** Creates the chain. {@code serveHere} connects this node's server to an end, and may block. */
  CircuitChain(
      Circuits circuits,
      MeshChannels channels,
      Supplier<MembershipView> membership,
      Executor blocking,
      Consumer<RelayTicket> serveHere) {
    this.circuits = circuits;
    this.channels = channels;
    this.membership = membership;
    this.blocking = blocking;
    this.serveHere = serveHere;
  }

  /** Handles a peer's request, and returns the peer's ticket. */
  RelayTicket open(NodeId caller, RelayPath rest, OpenCircuitRequest request)
      throws StatusException {
    RelayTicket ticket;
    if (request.getEndsHere()) {
      Circuits.Reserved part = circuits.openPart(caller, membership.get().self());
      blocking.execute(() -> serveHere.accept(part.next()));
      ticket = part.caller();
    } else {
      ticket = open(caller, rest);
    }
    // Any member can announce any address, so only this node's own relays may have it connect.
    MembershipView view = membership.get();
    if (view.member(view.self())
        .filter(self -> self.relaying().relays().contains(caller))
        .isPresent()) {
      dial(ticket, caller, request.getCallerTicket());
    }
    return ticket;
  }

  /** Opens a circuit along the rest of a path, and returns the caller's ticket. */
  RelayTicket open(NodeId caller, RelayPath rest) throws StatusException {
    MembershipView view = membership.get();
    boolean hiddenFromTarget =
        channels.links().dialsOutOnly(view.self()) && !channels.links().dialsOutOnly(rest.peer());
    if (rest.isDirect() && !hiddenFromTarget) {
      return circuits.open(caller, rest.peer());
    }
    List<NodeId> nodes = rest.nodes();
    if (nodes.contains(caller)
        || nodes.contains(view.self())
        || Set.copyOf(nodes).size() < nodes.size()) {
      throw Status.INVALID_ARGUMENT
          .withDescription("onward passes a node twice; name each relay once")
          .asException();
    }
    NodeId next = nodes.get(0);
    Circuits.Reserved part = circuits.openPart(caller, next);
    OpenCircuitRequest.Builder request =
        Circuits.request(new RelayPath(rest.relays().stream().skip(1).toList(), rest.peer()))
            .setEndsHere(rest.isDirect());
    boolean dials = PeerPaths.canDial(view, next);
    if (!dials) {
      request.setCallerTicket(part.next().secret());
    }
    var _ =
        channels
            .calls(Lane.CONTROL)
            .call(
                next,
                RelayServiceGrpc.getOpenCircuitMethod(),
                request.build(),
                PeerCalls.within(OPEN_TIME)
                    .withOption(MeshChannels.DIRECT_ONLY, dials)
                    .withOption(
                        MeshChannels.RELAY_RULE,
                        relay -> "the next node of a path must be a neighbour")
                    .withOption(MeshChannels.REPEATABLE, true))
            .whenComplete((response, error) -> {
              if (error != null) {
                log.debug(
                    "no circuit at the next relay {}: {}",
                    PeerPaths.nameOf(view, next),
                    error.toString());
                part.abort().run();
              } else if (dials) {
                dial(part.next(), next, response.getTicket());
              }
            });
    return part.caller();
  }

  /** Connects an end to another relay, if that has given a ticket. */
  private void dial(RelayTicket own, NodeId relay, ByteString theirs) {
    Member member = membership.get().members().get(relay);
    if (member != null && theirs.size() == RelayTicket.BYTES) {
      blocking.execute(
          () -> circuits.dial(own, channels.addressOf(member), new RelayTicket(theirs)));
    }
  }
}
