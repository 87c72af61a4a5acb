// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.nio.ByteBuffer;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The nodes, links and clock of a routing simulation. Nodes are numbered from 0.
 *
 * <p>The same seed, setup and calls give the same events. Not thread-safe.
 */
public final class RoutingMesh {
  private static final long TICK_NANOS = 250_000_000L;

  private final VirtualTime time = new VirtualTime();
  private final EventQueue queue = new EventQueue(time);
  private final Setup setup;
  private final NodeKnowledge knowledge;
  private final RouterSource routers;
  private final RequestObserver observer;
  private final RandomStreams streams;
  private final SimulatedLinks links;
  private final RoutedNode[] nodes;
  private final int servers;

  private int started;

  /** A factory for the nodes' routers. */
  public interface RouterSource {
    /** Creates the router for a node that is starting. */
    Router router(RoutingMesh mesh, int node);
  }

  /** Creates a mesh at time 0. */
  public RoutingMesh(
      long seed,
      Setup setup,
      NodeKnowledge knowledge,
      RouterSource routers,
      RequestObserver observer) {
    this.setup = setup;
    this.knowledge = knowledge;
    this.routers = routers;
    this.observer = observer;
    this.streams = new RandomStreams(seed);
    this.links = new SimulatedLinks(time, queue, setup, streams.of("links", 0));
    this.servers = (int) setup.nodes().stream().filter(node -> node.workers() > 0).count();
    this.nodes = new RoutedNode[setup.nodes().size()];
    for (int i = 0; i < nodes.length; i++) {
      nodes[i] = started(i);
      if (setup.nodes().get(i).disturbance().meanNanos() > 0) {
        disturb(i, streams.of("antagonist", i));
      }
      tick(i);
    }
    if (setup.reports().ageNanos() > 0) {
      renewReports();
    }
  }

  private void renewReports() {
    for (RoutedNode node : nodes) {
      node.renewReport();
    }
    queue.at(time.nowNanos() + setup.reports().ageNanos(), this::renewReports);
  }

  private RoutedNode started(int number) {
    knowledge.onStarted(number);
    return new RoutedNode(
        this, number, routers.router(this, number), streams.of("router", started++));
  }

  private void disturb(int number, SplittableRandom random) {
    Setup.Spec spec = setup.nodes().get(number);
    nodes[number].workers.speed(spec.speed() * spec.disturbance().drawFactor(random));
    queue.at(time.nowNanos() + spec.disturbance().drawNanos(random), () -> disturb(number, random));
  }

  private void tick(int number) {
    RoutedNode node = nodes[number];
    if (!node.down) {
      node.runOrDefer(node::tick);
    }
    queue.at(time.nowNanos() + TICK_NANOS, () -> tick(number));
  }

  /** Returns the id of the node with the given number. */
  public static NodeId id(int number) {
    return NodeId.of(ByteBuffer.allocate(NodeId.BYTES).putLong(number + 1L).array());
  }

  /** Returns the ids of all nodes, including stopped ones. */
  SortedSet<NodeId> ids() {
    SortedSet<NodeId> ids = new TreeSet<>();
    for (int i = 0; i < nodes.length; i++) {
      ids.add(id(i));
    }
    return ids;
  }

  /** Returns the number of the node with an id. */
  public static int number(NodeId id) {
    return (int) id.prefix() - 1;
  }

  Setup setup() {
    return setup;
  }

  /** Returns the number of nodes that have workers. */
  int servers() {
    return servers;
  }

  VirtualTime time() {
    return time;
  }

  /** Returns the event queue. */
  public EventQueue queue() {
    return queue;
  }

  /** Returns the current virtual time. */
  public long nowNanos() {
    return time.nowNanos();
  }

  NodeKnowledge knowledge() {
    return knowledge;
  }

  RequestObserver observer() {
    return observer;
  }

  RoutedNode node(int number) {
    return nodes[number];
  }

  /** Returns true if the node is running. */
  public boolean isUp(int number) {
    return !nodes[number].down;
  }

  /** Submits a client request, which fails immediately if its entry node is down. */
  public void enter(ClientRequest call) {
    observer.onEntered(call);
    RoutedNode node = nodes[call.entry()];
    node.processor.process(() -> begin(node, call));
  }

  private void begin(RoutedNode node, ClientRequest call) {
    if (node.down) {
      observer.onEnded(time.nowNanos(), call, Failure.Kind.REFUSED);
    } else {
      node.runOrDefer(() -> SimulatedRequest.begin(node, call));
    }
  }

  /** Kills a node. */
  public void kill(int number) {
    if (!nodes[number].down) {
      nodes[number].kill();
    }
  }

  /** Restarts a killed node with empty state. Does nothing if the node is running. */
  public void restart(int number) {
    if (nodes[number].down) {
      double speed = nodes[number].workers.speed();
      nodes[number] = started(number);
      nodes[number].workers.speed(speed);
    }
  }

  /** Suspends or resumes a node. Its connections stay open. */
  public void hang(int number, boolean now) {
    nodes[number].hang(now);
  }

  /** Cuts or restores one direction of a link. */
  public void cut(int from, int to, boolean now) {
    links.cut(from, to, now);
  }

  /** Announces that a node has loaded the model. Other nodes learn of it after the link delay. */
  void announceLoaded(RoutedNode node) {
    knowledge.onLoaded(node.number, node.number);
    for (int i = 0; i < nodes.length; i++) {
      if (i != node.number) {
        send(node, i, receiver -> knowledge.onLoaded(receiver.number, node.number), () -> {});
      }
    }
  }

  /** Sends a message. If the receiver is down, runs {@code refused} at the sender. */
  void send(RoutedNode from, int to, Consumer<RoutedNode> arrival, Runnable refused) {
    from.runOrDefer(
        () ->
            links.send(
                from.number,
                to,
                () ->
                    nodes[to].processor.process(() -> deliver(from, nodes[to], arrival, refused))));
  }

  private void deliver(
      RoutedNode from, RoutedNode receiver, Consumer<RoutedNode> arrival, Runnable refused) {
    if (receiver.down) {
      reset(receiver, from, refused);
    } else {
      receiver.runOrDefer(() -> arrival.accept(receiver));
    }
  }

  /** Delivers a connection reset. */
  void reset(RoutedNode from, RoutedNode to, Runnable onReset) {
    links.send(
        from.number,
        to.number,
        () -> {
          if (!to.down) {
            to.runOrDefer(onReset);
          }
        });
  }
}
