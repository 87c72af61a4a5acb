// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Patience;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.Swim;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Real sockets on loopback, short times. */
class GossipLoopTest {
  private static final GossipConfig FAST =
      new GossipConfig(
          200,
          100,
          2,
          3,
          20,
          3,
          50,
          4,
          500,
          500,
          600_000,
          100,
          1_000,
          64,
          GossipConfig.Lifeguard.ON);

  /** Never declares a member dead, so that a pause of the machine cannot. */
  private static final GossipConfig TRUSTING =
      new GossipConfig(
          200,
          100,
          2,
          1_000,
          20,
          3,
          50,
          4,
          500,
          500,
          600_000,
          100,
          1_000,
          64,
          GossipConfig.Lifeguard.ON);

  private static final String MESH = "test";

  private final List<GossipLoop> loops = new ArrayList<>();
  private GossipConfig config = TRUSTING;

  @AfterEach
  void closeAll() {
    loops.forEach(GossipLoop::close);
  }

  @Test
  void threeNodesMeetAndSeeOneDie() throws Exception {
    config = FAST;
    int port = freePort();
    GossipLoop one = start(1, port, List.of());
    GossipLoop two = start(2, freePort(), List.of(new Endpoint("localhost", port)));
    GossipLoop three = start(3, freePort(), List.of(new Endpoint("127.0.0.1", port)));
    for (GossipLoop loop : loops) {
      for (int node = 1; node <= 3; node++) {
        await(loop, node, Status.ALIVE);
      }
    }
    await(() -> one.view().members().values().stream().allMatch(m -> m.rttNanos() >= 0), one);

    three.close();
    await(one, 3, Status.DEAD);
    await(two, 3, Status.DEAD);
    assertThat(one.stats().packetsIn()).isPositive();
    assertThat(one.stats().droppedNotAuthentic()).isZero();
    assertThat(one.stats().droppedMalformed()).isZero();
  }

  @Test
  void aPeerSeesANodeLeave() throws Exception {
    int port = freePort();
    GossipLoop one = start(1, port, List.of());
    GossipLoop two = start(2, freePort(), List.of(new Endpoint("127.0.0.1", port)));
    await(one, 2, Status.ALIVE);
    await(two, 1, Status.ALIVE);

    assertThat(two.leave(Patience.LIMIT.multipliedBy(2)).toCompletableFuture())
        .succeedsWithin(Patience.LIMIT);

    await(one, 2, Status.LEFT);
  }

  @Test
  void publishedStateReachesAPeer() throws Exception {
    int port = freePort();
    GossipLoop one = start(1, port, List.of());
    int otherPort = freePort();
    GossipLoop two = start(2, otherPort, List.of(new Endpoint("127.0.0.1", port)));
    await(two, 1, Status.ALIVE);
    NodeState loaded = state(2, otherPort, 30);
    two.publish(loaded);
    await(
        () -> one.view().member(Fixtures.id(2)).map(m -> m.state().equals(loaded)).orElse(false),
        one);
    assertThatThrownBy(() -> two.publish(state(2, otherPort, 600)))
        .hasMessageContaining("models has 600 entries");
  }

  @Test
  void aPlainPacketIsCountedAndNotAnswered() throws Exception {
    int port = freePort();
    GossipLoop one = start(1, port, List.of());
    try (DatagramSocket plain = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      byte[] content = new byte[100];
      plain.send(
          new DatagramPacket(content, content.length, InetAddress.getLoopbackAddress(), port));
      await(() -> one.stats().droppedNotSealed() == 1, one);
      assertThat(one.stats().packetsOut()).isZero();
    }
  }

  @Test
  void anAddressInUseIsNamed() throws Exception {
    try (DatagramSocket taken = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      int port = taken.getLocalPort();
      assertThatThrownBy(() -> start(1, port, List.of()))
          .isInstanceOf(BindException.class)
          .hasMessageContaining("127.0.0.1:" + port);
    }
  }

  @Test
  void acceptsAJoinOverAStream() throws Exception {
    HeldStreams streams = new HeldStreams();
    GossipLoop one = start(1, freePort(), List.of(), MESH, streams);
    streams.deliver(Fixtures.id(2), sealed(2, MESH, joinOf(2)));
    await(one, 2, Status.ALIVE);
  }

  @Test
  void dropsAndCountsStreamPacketsSealedByAThirdNode() throws Exception {
    HeldStreams streams = new HeldStreams();
    GossipLoop one = start(1, freePort(), List.of(), MESH, streams);
    streams.deliver(Fixtures.id(3), sealed(2, MESH, joinOf(2)));
    await(() -> one.stats().droppedNotAuthentic() == 1, one);
    assertThat(one.view().members()).hasSize(1);
  }

  @Test
  void rejectsANodeOfAnotherMesh() throws Exception {
    int port = freePort();
    GossipLoop one = start(1, port, List.of());
    GossipLoop two =
        start(
            2,
            freePort(),
            List.of(new Endpoint("127.0.0.1", port)),
            "other",
            new NoStreamTransport());
    await(() -> two.stats().droppedNotAuthentic() > 0, two);
    assertThat(two.view().members()).hasSize(1);
    assertThat(one.view().members()).hasSize(1);
  }

  /** Threat model: anyone who reaches the mesh port cannot "read or forge gossip". */
  @Test
  void noUnsealedPacketIsEverAnswered() throws Exception {
    int port = freePort();
    GossipLoop one = start(1, port, List.of());
    byte[] genuine = sealed(2, MESH, joinOf(2));
    Random random = new Random(7);
    try (DatagramSocket stranger = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      for (int i = 1; i <= 200; i++) {
        byte[] content = genuine.clone();
        content[random.nextInt(content.length)] ^= (byte) (1 << random.nextInt(8));
        int length = i % 4 == 0 ? random.nextInt(content.length) : content.length;
        stranger.send(new DatagramPacket(content, length, InetAddress.getLoopbackAddress(), port));
        if (i % 50 == 0) {
          // A longer burst overflows the socket's buffer while the loop is paused.
          int sent = i;
          await(() -> dropped(one) == sent, one);
        }
      }
      byte[] plain = GossipCodec.encode(joinOf(2));
      stranger.send(
          new DatagramPacket(plain, plain.length, InetAddress.getLoopbackAddress(), port));
      await(() -> dropped(one) == 201, one);
      assertThat(one.stats().packetsOut()).isZero();
      assertThat(one.view().members()).hasSize(1);
    }
  }

  private static long dropped(GossipLoop loop) {
    GossipStats stats = loop.stats();
    return stats.droppedNotSealed() + stats.droppedIncompatible() + stats.droppedNotAuthentic();
  }

  private static List<Message> joinOf(int node) {
    List<Message> said = new ArrayList<>();
    Swim joiner =
        new Swim(
            0,
            Fixtures.id(node),
            1,
            state(node, 7700, 0),
            FAST,
            Fixtures.authority(node),
            new Random(node));
    joiner.join(0, List.of(new Endpoint("127.0.0.1", 1)));
    joiner.onTick(1_000_000_000, new FirstPacket(said));
    return said;
  }

  private static byte[] sealed(int node, String mesh, List<Message> packet) {
    byte[] boot = new byte[PacketSeal.BOOT_BYTES];
    return Objects.requireNonNull(
        new PacketSeal(mesh, Fixtures.id(node), boot, Fixtures.authority(node))
            .seal(Fixtures.id(1), GossipCodec.encode(packet)));
  }

  private GossipLoop start(int node, int port, List<Endpoint> seeds) throws IOException {
    return start(node, port, seeds, MESH, new NoStreamTransport());
  }

  private GossipLoop start(
      int node, int port, List<Endpoint> seeds, String mesh, StreamTransport streams)
      throws IOException {
    GossipLoop loop =
        GossipLoop.start(
            new GossipLoop.Settings(
                Fixtures.id(node),
                new Endpoint("127.0.0.1", port),
                config,
                Fixtures.authority(node),
                1,
                state(node, port, 0),
                seeds,
                new Random(node),
                mesh,
                streams,
                event -> {}));
    loops.add(loop);
    return loop;
  }

  private static int freePort() throws IOException {
    try (DatagramSocket probe = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      return probe.getLocalPort();
    }
  }

  private static NodeState state(int node, int port, int models) {
    Endpoint mesh = new Endpoint("127.0.0.1", port);
    TreeMap<String, String> labels = new TreeMap<>();
    labels.put("name", "n" + node);
    return new NodeState(
        mesh,
        mesh,
        labels,
        Fixtures.residencies(1, models).stream()
            .sorted(java.util.Comparator.comparing(r -> r.model()))
            .toList());
  }

  private static void await(GossipLoop loop, int node, Status status) {
    await(
        () -> loop.view().member(Fixtures.id(node)).map(m -> m.status() == status).orElse(false),
        loop);
  }

  private static void await(BooleanSupplier condition, GossipLoop loop) {
    Patience.await()
        .untilAsserted(
            () -> assertThat(condition.getAsBoolean()).as("seen from %s", loop.view()).isTrue());
  }

  /** Keeps the first packet. */
  private record FirstPacket(List<Message> said) implements SwimOutput {
    @Override
    public void send(NodeId to, Endpoint at, List<Message> packet) {
      sendToSeed(at, packet);
    }

    @Override
    public void sendToSeed(Endpoint to, List<Message> packet) {
      if (said.isEmpty()) {
        said.addAll(packet);
      }
    }

    @Override
    public void stream(NodeId to, Endpoint at, List<Message> packet) {}

    @Override
    public void streamToSeed(Endpoint at, List<Message> packet) {}

    @Override
    public void onEvent(SwimEvent event) {}
  }
}
