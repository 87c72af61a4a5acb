// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLinks.Traffic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** The nodes that a message passes, with both ends. A relay passes it on once it has all of it. */
record MeshPath(MeshRun run, List<NodeId> nodes) {

  /**
   * A message.
   *
   * @param wanted false once a link that has lost it need not send it again
   * @param crossed is told its bytes on each link between sites
   * @param arrive is told the sites of its relays
   * @param refused runs at the sender if a node on the path is down
   */
  record Message(
      Traffic kind,
      long bytes,
      BooleanSupplier wanted,
      LongConsumer crossed,
      Consumer<List<String>> arrive,
      Runnable refused) {
    /** Returns a message whose sender does not follow it. */
    static Message of(Traffic kind, long bytes, Runnable arrive) {
      return new Message(kind, bytes, () -> true, size -> {}, relays -> arrive.run(), () -> {});
    }
  }

  static MeshPath of(MeshNode from, List<NodeId> relays, NodeId to) {
    List<NodeId> nodes = new ArrayList<>(relays.size() + 2);
    nodes.add(from.id());
    nodes.addAll(relays);
    nodes.add(to);
    return new MeshPath(from.run, nodes);
  }

  MeshPath reversed() {
    return backFrom(nodes.size() - 1);
  }

  private MeshPath backFrom(int position) {
    List<NodeId> back = new ArrayList<>(nodes.subList(0, position + 1));
    Collections.reverse(back);
    return new MeshPath(run, back);
  }

  void send(Message message) {
    sendTo(1, message, List.of());
  }

  private void sendTo(int position, Message message, List<String> passed) {
    Location from = run.machine(nodes.get(position - 1)).site();
    Location to = run.machine(nodes.get(position)).site();
    if (run.hops != null && from.number() != to.number()) {
      run.hops.send(
          new HopNetwork.Message(
              from,
              to,
              message.kind(),
              message.bytes(),
              message.crossed(),
              between -> receive(position, message, between)));
    } else {
      Runnable arrive =
          new MeshLinks.Withdrawable(message.wanted(), () -> receive(position, message, passed));
      message.crossed().accept(run.links.send(from, to, message.kind(), message.bytes(), arrive));
    }
  }

  private void receive(int position, Message message, List<String> passed) {
    MeshNode here = run.node(nodes.get(position));
    if (here.isRunning() && position == nodes.size() - 1) {
      message.arrive().accept(passed);
    } else if (here.isRunning()) {
      here.process(
          () ->
              sendTo(
                  position + 1,
                  message,
                  Stream.concat(passed.stream(), Stream.of(here.machine.site().name())).toList()));
    } else if (run.node(nodes.get(0)).isRunning()) {
      backFrom(position).send(Message.of(Traffic.CONTROL, 0, message.refused()));
    }
  }
}
