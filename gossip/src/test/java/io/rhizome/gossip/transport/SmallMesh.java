// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.Swim;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/**
 * Records unsealed packets of every kind from a small mesh with model loads, a death, a leave and
 * many joins.
 */
final class SmallMesh {
  private static final int MEMBERS = 6;
  private static final int JOINERS = 1_500;
  private static final int SECONDS = 60;
  private static final long STEP_NANOS = 100_000_000;
  private static final int DYING = 5;
  private static final int LEAVING = 6;

  private final List<byte[]> packets = new ArrayList<>();
  private final Deque<Runnable> underWay = new ArrayDeque<>();
  private final List<Swim> members = new ArrayList<>();
  private long now;

  /** Returns the packets, which depend only on the seed. */
  static List<byte[]> packets(long seed) {
    SmallMesh mesh = new SmallMesh();
    mesh.live(seed);
    mesh.join(seed);
    return mesh.packets;
  }

  private void live(long seed) {
    for (int node = 1; node <= MEMBERS; node++) {
      members.add(swim(node, seed));
      members.get(node - 1).join(0, List.of(Fixtures.endpoint(1)));
    }
    for (; now < SECONDS * 1_000_000_000L; now += STEP_NANOS) {
      long second = now / 1_000_000_000;
      if (now == 20_000_000_000L) {
        members.get(1).publish(now, Fixtures.state(2, 40));
      } else if (now == 40_000_000_000L) {
        members.get(LEAVING - 1).leave(now, new Wire(LEAVING));
      }
      for (int node = 1; node <= MEMBERS; node++) {
        if (runs(node, second)) {
          members.get(node - 1).onTick(now, new Wire(node));
        }
      }
      while (!underWay.isEmpty()) {
        underWay.removeFirst().run();
      }
    }
  }

  private static boolean runs(int node, long second) {
    return node != DYING || second < 25;
  }

  private void join(long seed) {
    for (int node = MEMBERS + 1; node <= MEMBERS + JOINERS; node++) {
      Swim joiner = swim(node, seed);
      joiner.join(now, List.of(Fixtures.endpoint(1)));
      joiner.onTick(now, new Wire(node));
    }
  }

  private static Swim swim(int node, long seed) {
    return new Swim(
        0,
        Fixtures.id(node),
        1,
        Fixtures.state(node, 2),
        GossipConfig.defaults(),
        Fixtures.authority(node),
        new Random(seed + node));
  }

  private final class Wire implements SwimOutput {
    private final int from;

    Wire(int from) {
      this.from = from;
    }

    @Override
    public void send(NodeId to, Endpoint at, List<Message> packet) {
      sendToSeed(at, packet);
    }

    @Override
    public void sendToSeed(Endpoint to, List<Message> packet) {
      pass(to, packet, PacketSource.Link.DATAGRAM);
    }

    @Override
    public void stream(NodeId to, Endpoint at, List<Message> packet) {
      pass(at, packet, PacketSource.Link.STREAM);
    }

    @Override
    public void streamToSeed(Endpoint at, List<Message> packet) {
      pass(at, packet, PacketSource.Link.STREAM);
    }

    private void pass(Endpoint to, List<Message> packet, PacketSource.Link link) {
      packets.add(GossipCodec.encode(packet));
      int node = Integer.parseInt(to.host().substring(1));
      if (from <= MEMBERS && node <= MEMBERS && runs(node, now / 1_000_000_000)) {
        PacketSource sender = new PacketSource(Fixtures.id(from), Fixtures.endpoint(from), link);
        underWay.add(() -> members.get(node - 1).onPacket(now, sender, packet, new Wire(node)));
      }
    }

    @Override
    public void onEvent(SwimEvent event) {}
  }
}
