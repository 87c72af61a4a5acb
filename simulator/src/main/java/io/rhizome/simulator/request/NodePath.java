// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The nodes that a message passes, with both ends. A relay passes it on once it has all of it. */
public record NodePath(Fabric fabric, List<NodeId> nodes) {
  /** Returns the path from a node through relays to a peer. */
  public static NodePath of(RequestNode from, List<NodeId> relays, NodeId to) {
    List<NodeId> nodes = new ArrayList<>(relays.size() + 2);
    nodes.add(from.id());
    nodes.addAll(relays);
    nodes.add(to);
    return new NodePath(from.fabric, nodes);
  }

  /** Returns the way back. */
  public NodePath reversed() {
    return backFrom(nodes.size() - 1);
  }

  private NodePath backFrom(int position) {
    List<NodeId> back = new ArrayList<>(nodes.subList(0, position + 1));
    Collections.reverse(back);
    return new NodePath(fabric, back);
  }

  /** Sends a message that belongs to no request, and that its sender does not follow. */
  public void send(Traffic kind, long bytes, Runnable arrive) {
    send(Message.of(kind, bytes, fabric.node(nodes.get(0)).site()), arrive, () -> {});
  }

  /**
   * Sends a message from the first node.
   *
   * @param refused runs at the sender if a node on the path is down
   */
  public void send(Message message, Runnable arrive, Runnable refused) {
    sendTo(1, message, arrive, refused);
  }

  private void sendTo(int position, Message message, Runnable arrive, Runnable refused) {
    RequestNode sender = fabric.node(nodes.get(position - 1));
    // The operating system of a node that has crashed still sends resets.
    BooleanSupplier senderRuns = sender.isRunning() ? sender::isRunning : () -> true;
    // A node that restarts meanwhile has lost the start of the message.
    RequestNode receiver = fabric.node(nodes.get(position));
    Supplier<RequestNode> here =
        receiver.isRunning() ? () -> receiver : () -> fabric.node(nodes.get(position));
    fabric
        .carrier()
        .send(
            message,
            receiver.site(),
            senderRuns,
            () -> receive(here.get(), position, message, arrive, refused));
  }

  private void receive(
      RequestNode here, int position, Message message, Runnable arrive, Runnable refused) {
    if (!here.isRunning()) {
      fabric.carrier().drop(message, DropReason.CRASH);
      if (fabric.node(nodes.get(0)).isRunning()) {
        backFrom(position).send(Traffic.CONTROL, 0, refused);
      }
    } else if (position == nodes.size() - 1) {
      arrive.run();
    } else {
      here.process(() -> sendTo(position + 1, message, arrive, refused));
    }
  }
}
