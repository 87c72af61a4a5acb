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
import io.rhizome.gossip.swim.OlderMembers;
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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What a socket with the mesh key gets from node 1: as an older member, as a dishonest one, and as
 * one that has left. Node 9 has pair keys, and its pings show when node 1 has answered all before.
 */
class MeshKeyHolderTest {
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

  private static final byte[] KEY = new byte[PacketSeal.KEY_BYTES];
  private static final String MESH = "test";
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Message PING = new Message.Ping(7, id(1));

  private final Admissions admissions = new Admissions(1);
  private final OlderSeal meshKey = new OlderSeal(KEY, MESH);
  private final Map<Integer, PacketSeal> seals = new HashMap<>();
  private final List<NodeId> knocks = new CopyOnWriteArrayList<>();
  private final HeldStreams streams = new HeldStreams();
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
                Bytes.of(KEY),
                admissions,
                1,
                state(port),
                List.of(),
                new Random(1),
                MESH,
                streams,
                event -> {}));
    node.onKnock(knocks::add);
  }

  @AfterEach
  void stop() {
    node.close();
    socket.close();
    elsewhere.close();
  }

  /**
   * Threat model: the holder of the mesh key cannot "speak as a node that never ran release 0.4 or
   * earlier".
   */
  @Test
  void aPacketUnderTheMeshKeyDoesNothingInTheNameOfAMemberWithPairKeys() throws Exception {
    sendAs(2, new Message.Join(alive(2, 1)));
    drain();
    CompletionStage<Boolean> answered =
        node.pingByDatagram(id(2), at(elsewhere.getLocalPort()), Patience.LIMIT);

    forge(
        2, new Message.Statement(alive(3, 1)), new Message.Ack(1), new Message.Summary(List.of(0)));
    forge(2, new Message.Ping(0x6b6e6f636b6e6f63L, id(1)));
    forge(2, new Message.Join(alive(2, 1)), PING);
    forge(2, new Message.Join(Fixtures.forged(olderAlive(2, 2))), PING);

    assertThat(readable()).containsOnly(OlderMembers.aliveRequest(id(2)));
    assertThat(node.view().members()).containsOnlyKeys(id(1), id(2));
    assertThat(knocks).isEmpty();
    assertThat(answered.toCompletableFuture()).isNotDone();
  }

  /** Threat model: a node that has left cannot "read new gossip". */
  @Test
  void theNameOfAnAbsentMemberGetsNoNews() throws Exception {
    sendAs(2, new Message.Join(alive(2, 1)));
    drain();

    forge(
        3,
        PING,
        new Message.Summary(List.of(0)),
        new Message.Pull(id(2).prefix(), 0, 0, -1, List.of()));
    forge(3, new Message.Join(alive(3, 1)));

    assertThat(readable()).containsExactly(OlderMembers.aliveRequest(id(3)), new Message.Ack(7));
    assertThat(node.view().members()).containsOnlyKeys(id(1), id(2));
  }

  /** Threat model: a node that has left cannot "read new gossip". */
  @Test
  void aNodeThatHasLeftGetsNoPacketUnderAnyKey() throws Exception {
    sendAs(2, new Message.Join(alive(2, 1)));
    forge(3, new Message.Join(olderAlive(3, 1)));
    drain();
    admissions.revoked.addAll(List.of(id(2), id(3)));

    sendAs(2, PING);
    send(seal(2).sealWithMeshKey(GossipCodec.encode(List.of(PING))));
    forge(3, PING);
    for (int left : List.of(2, 3)) {
      node.knock(id(left), at(socket.getLocalPort()));
    }

    assertThat(drain()).isEmpty();
    assertThat(drain()).isEmpty();
  }

  /** Threat model: a node that has left cannot "read new gossip", also at the address of a seed. */
  @Test
  void aSeedsAddressGetsOnlyARandomIdWhateverNameItAnswersIn() throws Exception {
    Message.Have greeting = (Message.Have) decode(meshKey.open(greet()).orElseThrow()).get(0);
    assertThat(greeting.records()).hasSize(1);

    forge(2, new Message.Want(greeting.records()));
    forge(2, new Message.Statement(alive(2, 1)));

    assertThat(readable()).containsExactly(OlderMembers.aliveRequest(id(2)));
  }

  @Test
  void aSeedWithPairKeysGetsOneJoinForItsAnswerAndNoneForAnother() throws Exception {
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
    assertThat(meshKey.open(answers.get(0))).isEmpty();
    assertThat(seal(2).open(0, answers.get(0))).isNotNull();
  }

  @Test
  void anOlderSeedGetsTheJoinOnceItsRecordShowsItsRelease() throws Exception {
    Message.Have greeting = (Message.Have) decode(meshKey.open(greet()).orElseThrow()).get(0);
    forge(2, new Message.Want(greeting.records()));
    assertThat(readable()).containsExactly(OlderMembers.aliveRequest(id(2)));

    forge(2, new Message.Statement(olderAlive(2, 1)));

    assertThat(readable()).singleElement().isInstanceOf(Message.Join.class);
  }

  @Test
  void aMemberIsAnsweredThroughAnUpgradeAndARollback() throws Exception {
    forge(2, new Message.Join(olderAlive(2, 1)));
    assertThat(readable()).hasAtLeastOneElementOfType(Message.Digest.class);
    forge(2, PING);
    assertThat(readable()).hasAtLeastOneElementOfType(Message.Ack.class);

    answerAs(2, new byte[100]);
    assertThat(readAs(2)).containsExactly(OlderMembers.aliveRequest(id(2)));
    sendAs(2, PING);
    assertThat(readAs(2)).hasAtLeastOneElementOfType(Message.Ack.class);
    sendAs(2, new Message.Statement(alive(2, 2)));
    forge(2, PING);
    assertThat(readable()).containsExactly(OlderMembers.aliveRequest(id(2)));

    // With its earlier disk, it must first learn that its epoch is taken.
    forge(2, new Message.Statement(olderAlive(2, 1)));
    assertThat(readable()).containsExactly(new Message.Statement(alive(2, 2)));
    forge(2, new Message.Statement(olderAlive(2, 3)), PING);
    assertThat(readable()).hasAtLeastOneElementOfType(Message.Ack.class);
  }

  /**
   * The holder of the mesh key cannot, "in a protected mesh, speak as a node that was upgraded".
   *
   * <p>Threat model: the holder of the mesh key cannot "in a protected mesh, speak as a node that
   * was upgraded, unless the receiver has missed the upgrade".
   */
  @Test
  void aRecordFromBeforeAnUpgradeProvesNothingInAProtectedMesh() throws Exception {
    admissions.protectedMesh = true;
    sendAs(4, new Message.Statement(olderAlive(2, 1)));

    forge(2, PING);
    forge(3, new Message.Join(olderAlive(3, 1)), PING);
    streams.deliver(id(4), meshKey.seal(id(2), GossipCodec.encode(List.of(PING))));
    Patience.await().until(() -> node.view().member(id(2)).isPresent());
    forge(2, PING);

    assertThat(drain()).isEmpty();
    assertThat(node.view().members()).containsOnlyKeys(id(1), id(2));
  }

  @Test
  void anOlderMemberOfAProtectedMeshIsAnsweredOnceItHasUsedAStream() throws Exception {
    admissions.protectedMesh = true;

    streams.deliver(
        id(2),
        meshKey.seal(id(2), GossipCodec.encode(List.of(new Message.Join(olderAlive(2, 1))))));
    Patience.await().until(() -> node.view().member(id(2)).isPresent());
    forge(2, new Message.Statement(olderAlive(2, 2)));
    forge(2, PING);
    assertThat(readable()).hasAtLeastOneElementOfType(Message.Ack.class);

    sendAs(2, new Message.Statement(alive(2, 3)));
    forge(2, new Message.Statement(olderAlive(2, 2)), PING);
    assertThat(drain()).isEmpty();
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

  private void forge(int sender, Message... packet) throws IOException {
    send(meshKey.seal(id(sender), GossipCodec.encode(List.of(packet))));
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

  /** Returns the messages in the answers that the mesh key opens. */
  private List<Message> readable() throws Exception {
    List<Message> messages = new ArrayList<>();
    for (byte[] packet : drain()) {
      messages.addAll(decode(meshKey.open(packet).orElse(new byte[0])));
    }
    return messages;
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
        .filter(opened -> opened.key() == PacketSeal.Key.PAIR)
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
        unused ->
            new PacketSeal(
                KEY, MESH, id(of), new byte[PacketSeal.BOOT_BYTES], Fixtures.authority(of)));
  }

  private SignedRecord alive(int of, int epoch) {
    return new OwnRecords(id(of), epoch, state(elsewhere.getLocalPort()), Fixtures.authority(of))
        .alive();
  }

  private SignedRecord olderAlive(int of, int epoch) {
    return Fixtures.olderAlive(of, alive(of, epoch));
  }

  private static NodeState state(int port) {
    return new NodeState(at(port), at(port), "", new TreeMap<>(), List.of());
  }

  private static Endpoint at(int port) {
    return new Endpoint(LOOPBACK.getHostAddress(), port);
  }
}
