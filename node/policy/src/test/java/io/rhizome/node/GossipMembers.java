// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.gossip.transport.StreamTransport;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.Signing;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Nodes of one mesh that gossip on real sockets and do nothing else, numbered from 0. */
public final class GossipMembers implements AutoCloseable {
  /** Probes three times as often as the default, with the same suspicion timeout. */
  private static final GossipConfig QUICK =
      new GossipConfig(
          300,
          150,
          2,
          6,
          50,
          3,
          100,
          4,
          1_000,
          1_000,
          60_000,
          200,
          2_000,
          64,
          GossipConfig.Lifeguard.ON);

  private final List<Identity> identities = new ArrayList<>();
  private final List<GossipLoop> loops = new ArrayList<>();
  private final List<SwimEvent> events = new CopyOnWriteArrayList<>();
  private final EnrolledMembers enrolled;

  /** Creates enrolled nodes with keys in the directory. Gossip is not started. */
  public GossipMembers(Path dir, int nodes) throws IOException {
    List<Roster.Entry> entries = new ArrayList<>();
    for (int node = 0; node < nodes; node++) {
      Identity identity = Identity.loadOrCreate(dir.resolve(node + ".key"));
      identities.add(identity);
      entries.add(Roster.Entry.of("n" + node, identity, new TreeMap<>()));
    }
    enrolled = EnrollmentFixtures.of(new Roster(entries, List.of()));
  }

  public Identity identity(int node) {
    return identities.get(node);
  }

  public NodeId id(int node) {
    return identities.get(node).nodeId();
  }

  public EnrolledMembers enrolled() {
    return enrolled;
  }

  /** Starts a node's gossip on a UDP socket bound to {@code bind}. */
  public GossipLoop start(
      int node, Endpoint bind, NodeState state, List<Endpoint> seeds, StreamTransport streams)
      throws IOException {
    GossipLoop loop =
        GossipLoop.start(
            new GossipLoop.Settings(
                id(node),
                bind,
                QUICK,
                new Signing(identities.get(node), enrolled),
                1,
                state,
                seeds,
                new Random(node),
                "test",
                streams,
                events::add));
    loops.add(loop);
    return loop;
  }

  /** Returns a state without models and with the single label {@code word}. */
  public static NodeState state(Endpoint at, String word) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("word", word);
    return new NodeState(at, at, labels, List.of());
  }

  /** Returns whether the loop sees the node as usable, with the given address and label. */
  public boolean sees(GossipLoop loop, int node, Endpoint at, String word) {
    return loop.view()
        .member(id(node))
        .filter(member -> member.status().usable())
        .filter(member -> member.state().equals(state(at, word)))
        .isPresent();
  }

  /** Returns all nodes' events of one kind. */
  public <T extends SwimEvent> List<T> noticed(Class<T> kind) {
    return events.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Returns a port that is currently free for both TCP and UDP. */
  public static int freePort(String host) throws IOException {
    InetAddress address = InetAddress.getByName(host);
    try (ServerSocket tcp = new ServerSocket(0, 1, address);
        DatagramSocket udp = new DatagramSocket(tcp.getLocalPort(), address)) {
      return udp.getLocalPort();
    }
  }

  @Override
  public void close() {
    loops.forEach(GossipLoop::close);
  }
}
