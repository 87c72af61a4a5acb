// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.link.Links;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Wiring;
import io.rhizome.simulator.request.Fabric;
import io.rhizome.simulator.request.NodePath;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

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
  private final Links links;
  private final Fabric fabric;

  /** The directions that are cut, by {@link #direction}. */
  private final BitSet cut = new BitSet();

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
    Links.Settings settings = new Links.Settings(setup.nodes().size(), setup.jitter(), true);
    this.links = new Links(time, queue, new RoundTrips(), settings, streams.of("links", 0));
    this.fabric = new Fabric(time, queue, links, id -> node(number(id)));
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
      node.domain.renewReport();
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
    nodes[number].workers.setSpeed(spec.speed() * spec.disturbance().drawFactor(random));
    queue.at(time.nowNanos() + spec.disturbance().drawNanos(random), () -> disturb(number, random));
  }

  private void tick(int number) {
    RoutedNode node = nodes[number];
    node.execute(() -> node.domain.tick(""));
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

  Fabric fabric() {
    return fabric;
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
    return nodes[number].isRunning();
  }

  /** Submits a client request, which fails immediately if its entry node is down. */
  public void enter(ClientRequest call) {
    new RoutingClient(nodes[call.entry()], call, observer).send();
  }

  /** Kills a node. */
  public void kill(int number) {
    if (isUp(number)) {
      nodes[number].kill();
      links.onChange();
    }
  }

  /** Restarts a killed node with empty state. Does nothing if the node is running. */
  public void restart(int number) {
    if (!isUp(number)) {
      double speed = nodes[number].workers.speed();
      nodes[number] = started(number);
      nodes[number].workers.setSpeed(speed);
    }
  }

  /** Suspends or resumes a node. Its connections stay open. */
  public void hang(int number, boolean now) {
    nodes[number].hang(now);
  }

  /** Cuts or restores one direction of a link. */
  public void cut(int from, int to, boolean now) {
    cut.set(direction(from, to), now);
    links.onChange();
  }

  private int direction(int from, int to) {
    return from * nodes.length + to;
  }

  /** Announces that a node has loaded the model. Other nodes learn of it after the link delay. */
  void announceLoaded(RoutedNode node) {
    knowledge.onLoaded(node.site(), node.site());
    for (RoutedNode other : nodes) {
      if (other.site() != node.site()) {
        NodePath.of(node, List.of(), other.id())
            .send(Traffic.CONTROL, 0, () -> knowledge.onLoaded(other.site(), node.site()));
      }
    }
  }

  /** Links with the round trips and the loss of the setup, and without a limit on their rate. */
  private final class RoundTrips implements Wiring {
    @Override
    public long delayNanos(int from, int to) {
      return setup.rtt().nanos(from, to) / 2;
    }

    @Override
    public double loss(int from, int to) {
      return cut.get(direction(from, to)) ? 1 : setup.loss();
    }
  }
}
