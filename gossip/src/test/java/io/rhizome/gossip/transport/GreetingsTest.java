// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import static io.rhizome.gossip.swim.Fixtures.id;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Patience;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What a socket gets from node 1: as a seed, as a greeter, and as a node that has left. The pings
 * of node 9 show when node 1 has answered all before.
 */
class GreetingsTest {
  /** Probes, repeats and suspects nothing while a test runs. */
  private static final GossipConfig QUIET =
      new GossipConfig(
          3_600_000,
          1_800_000,
          2,
          1_000,
          20,
          3,
          3_600_000,
          4,
          3_600_000,
          3_600_000,
          36_000_000,
          3_600_000,
          3_600_000,
          64,
          GossipConfig.Lifeguard.ON);

  private static final String MESH = "test";
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Message PING = new Message.Ping(7, id(1));

  private final FakeAuthority enrollments = new FakeAuthority(1);
  private final Map<Integer, PacketSeal> seals = new HashMap<>();
  private DatagramSocket socket;

  /** The address in the records of all other nodes, where nothing is read. */
  private DatagramSocket elsewhere;

  private GossipLoop node;
  private int port;
  private long lastNonce = 100;

  @BeforeEach
  void start() throws IOException {
    socket = new DatagramSocket(0, LOOPBACK);
    socket.setSoTimeout((int) Patience.LIMIT.toMillis());
    elsewhere = new DatagramSocket(0, LOOPBACK);
    try (DatagramSocket free = new DatagramSocket(0, LOOPBACK)) {
      port = free.getLocalPort();
    }
    node =
        GossipLoop.start(
            new GossipLoop.Settings(
                id(1),
                at(port),
                QUIET,
                enrollments,
                1,
                state(port),
                List.of(),
                new Random(1),
                MESH,
                new NoStreamTransport(),
                event -> {}));
  }

  @AfterEach
  void stop() {
    node.close();
    socket.close();
    elsewhere.close();
  }

  /** Threat model: a node that has left cannot "read new gossip". */
  @Test
  void aNodeThatHasLeftGetsNoPacket() throws Exception {
    sendAs(2, new Message.Join(alive(2, 1)));
    drain();
    enrollments.revoked.add(id(2));

    sendAs(2, PING);
    send(new Greetings(seal(2), new Random(1)).hold(List.of(PING)));
    node.knock(id(2), at(socket.getLocalPort()));

    assertThat(drain()).isEmpty();
    assertThat(drain()).isEmpty();
  }

  /** Threat model: a node that has left cannot "read new gossip", also at the address of a seed. */
  @Test
  void aSeedThatHasLeftGetsOnlyAGreeting() throws Exception {
    enrollments.revoked.add(id(2));
    byte[] greeting = greet();
    assertThat(requireNonNull(seal(2).open(0, greeting)).isGreeting()).isTrue();

    answerAs(2, greeting);

    assertThat(drain()).allSatisfy(packet -> assertThat(open(2, packet)).isEmpty());
  }

  /** Threat model: the holder of the mesh key cannot "speak in gossip with it". */
  @Test
  void aPacketWithoutAPairKeyIsNeitherReadNorAnswered() throws Exception {
    byte[] join = GossipCodec.encode(List.of(new Message.Join(alive(2, 1)), PING));
    byte[] packet = requireNonNull(seal(2).seal(id(1), join));
    // Packets under the mesh key have version 1, from a sender that speaks no other.
    packet[1] = 1;
    packet[2] = 1;
    send(packet);

    assertThat(drain()).isEmpty();
    assertThat(node.view().members()).containsOnlyKeys(id(1));
  }

  @Test
  void aSeedGetsOneJoinForItsAnswerAndNoneForAnother() throws Exception {
    byte[] greeting = greet();

    answerAs(2, greeting);
    answerAs(2, greeting);
    answerAs(2, new byte[greeting.length]);

    assertThat(readAs(2)).singleElement().isInstanceOf(Message.Join.class);
  }

  @Test
  void aGreetingIsAnsweredForItsSenderAloneAndWithNoMoreBytes() throws Exception {
    byte[] greeting = new Greetings(seal(2), new Random(1)).hold(List.of(PING));
    send(Arrays.copyOf(greeting, greeting.length - 1));
    send(greeting);

    List<byte[]> answers = drain();
    assertThat(answers).singleElement().satisfies(one -> assertThat(one).hasSameSizeAs(greeting));
    assertThat(open(3, answers.get(0))).isEmpty();
    assertThat(seal(2).open(0, answers.get(0))).isNotNull();
  }

  @Test
  void anAnswerThatNoGreetingAskedForIsNoSignOfItsSender() throws Exception {
    sendAs(2, new Message.Join(alive(2, 1)));
    drain();
    List<NodeId> heard = new CopyOnWriteArrayList<>();
    node.observeDatagrams(
        new DatagramObserver() {
          @Override
          public void onSent(Endpoint to, int bytes) {}

          @Override
          public void onReceived(NodeId sender, Endpoint from, int bytes) {
            heard.add(sender);
          }
        });
    drain();

    // Its end is the id of a record that node 1 would give to a member.
    answerAs(2, ByteBuffer.allocate(100).putInt(96, alive(2, 1).id()).array());

    assertThat(drain()).isEmpty();
    assertThat(heard).containsOnly(id(9));
  }

  @Test
  void greetingsGetALimitedNumberOfAnswersEachSecond() {
    Greetings greetings = new Greetings(seal(2), new Random(1));

    assertThat(IntStream.range(0, 100).filter(i -> greetings.tryReply(0, id(3))).count())
        .isEqualTo(Greetings.MAX_REPLIES_PER_NODE);
    assertThat(
            IntStream.range(0, 1_000).filter(i -> greetings.tryReply(0, id(10 + i % 100))).count())
        .isEqualTo(Greetings.MAX_REPLIES_PER_SECOND - Greetings.MAX_REPLIES_PER_NODE);
    assertThat(greetings.tryReply(1_000_000_000L, id(3))).isTrue();
  }

  private void answerAs(int sender, byte[] greeting) throws IOException {
    send(
        requireNonNull(
            seal(sender).seal(id(1), requireNonNull(Greetings.answer(Bytes.of(greeting))))));
  }

  /** Makes the socket a lead of node 1, and returns what arrives there. */
  private byte[] greet() throws IOException {
    node.search(() -> List.of(at(socket.getLocalPort())));
    return receive();
  }

  private void sendAs(int sender, Message... packet) throws IOException {
    send(requireNonNull(seal(sender).seal(id(1), GossipCodec.encode(List.of(packet)))));
  }

  private void send(byte[] packet) throws IOException {
    socket.send(new DatagramPacket(packet, packet.length, LOOPBACK, port));
  }

  private byte[] receive() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[1_200], 1_200);
    socket.receive(packet);
    return Arrays.copyOf(packet.getData(), packet.getLength());
  }

  /** Returns all that node 1 has answered so far. */
  private List<byte[]> drain() throws Exception {
    List<byte[]> packets = new ArrayList<>();
    // The first ack may leave before the view is published, and the second cannot.
    for (int acks = 0; acks < 2; acks++) {
      sendAs(9, new Message.Ping(++lastNonce, id(1)));
      for (byte[] next = receive(); open(9, next).isEmpty(); next = receive()) {
        packets.add(next);
      }
    }
    return packets;
  }

  private List<Message> readAs(int receiver) throws Exception {
    List<Message> messages = new ArrayList<>();
    for (byte[] packet : drain()) {
      messages.addAll(decode(open(receiver, packet).orElseThrow()));
    }
    return messages;
  }

  private Optional<byte[]> open(int receiver, byte[] packet) {
    return Optional.ofNullable(seal(receiver).open(0, packet))
        .filter(opened -> !opened.isGreeting())
        .map(opened -> opened.content().toArray());
  }

  private static List<Message> decode(byte[] content) throws MalformedPacketException {
    return GossipCodec.decode(
        ByteBuffer.wrap(content),
        prefix ->
            IntStream.range(1, 10)
                .mapToObj(Fixtures::id)
                .filter(id -> id.prefix() == prefix)
                .findAny()
                .orElse(null));
  }

  private PacketSeal seal(int of) {
    return seals.computeIfAbsent(
        of,
        _ -> new PacketSeal(MESH, id(of), new byte[PacketSeal.BOOT_BYTES], Fixtures.authority(of)));
  }

  private SignedRecord alive(int of, int epoch) {
    return new OwnRecords(id(of), epoch, state(elsewhere.getLocalPort()), Fixtures.authority(of))
        .alive();
  }

  private static NodeState state(int port) {
    return new NodeState(at(port), at(port), new TreeMap<>(), List.of());
  }

  private static Endpoint at(int port) {
    return new Endpoint(LOOPBACK.getHostAddress(), port);
  }
}
