// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.pipelines.mqtt.PublishWindow.Outgoing;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BrokerSessionTest implements Subscriber {
  private static final int MAX_BYTES = 1_000;
  private static final String PING = "c000";
  private static final String PONG = "d000";
  private static final String NO_SESSION = "2003000000";
  private static final String RESUMED = "2003010000";
  private static final String GRANTED = "900400010001";

  private final List<String> sent = new ArrayList<>();
  private final List<BrokerMessage> messages = new ArrayList<>();
  private final List<String> events = new ArrayList<>();
  private long nowNanos;
  private SessionWatch watch = watchOf("session");
  private Packets packets = new Packets(true);
  private BrokerSession session = create(false);
  private boolean full;

  @Override
  public Intake admit(BrokerMessage.Head head) {
    return full ? Intake.WAIT : head.payloadBytes() > MAX_BYTES ? Intake.SKIP : Intake.READ;
  }

  @Override
  public void onMessage(BrokerMessage message) {
    messages.add(message);
  }

  private BrokerSession create(boolean reads) {
    return new BrokerSession(
        packets,
        reads ? new BrokerSession.Reading("t", this, new MessageIds(() -> 1), watch) : null,
        packet -> sent.add(hexOfStart(encode(packet))),
        Runnable::run);
  }

  /** The encoder takes the version of MQTT from the CONNECT. */
  private ByteBuf encode(MqttMessage packet) {
    EmbeddedChannel channel = new EmbeddedChannel(MqttEncoder.INSTANCE);
    channel.config().setAllocator(UnpooledByteBufAllocator.DEFAULT);
    channel.writeOutbound(packets.connect("c", false, "", "", null));
    channel.releaseOutbound();
    channel.writeOutbound(packet);
    return channel.readOutbound();
  }

  private static String hexOfStart(ByteBuf packet) {
    return ByteBufUtil.hexDump(packet, 0, Math.min(16, packet.readableBytes()));
  }

  private void subscribe(boolean version5) {
    packets = new Packets(version5);
    session = create(true);
    receive(version5 ? "2003010000" : "20020100");
    sent.clear();
  }

  private SessionWatch watchOf(String name) {
    return new SessionWatch(
        "p",
        "",
        name,
        (kind, subject, site, text, occurrence) -> events.add(kind),
        () -> nowNanos,
        () -> 0);
  }

  private void connect(String answers) {
    session = create(true);
    receive(answers);
  }

  private void moveTo(SessionWatch next) {
    next.adopt(watch.notes());
    watch = next;
  }

  private void receive(String hex) {
    session.onBytes(Unpooled.wrappedBuffer(HexFormat.of().parseHex(hex)));
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      session.onSecond();
    }
  }

  private CompletableFuture<Object> publish(int bytes) {
    Outgoing message =
        new Outgoing(new Publication("t", new byte[bytes], false), new CompletableFuture<>());
    session.publish(message);
    return message.done();
  }

  private String failure() {
    return session.lost.handle((never, cause) -> String.valueOf(cause)).getNow("none");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLargeMessageIsSkippedAndTheNextIsReadHoweverTheBytesAreCut(boolean version5) {
    subscribe(version5);
    ByteBuf stream =
        Unpooled.wrappedBuffer(
            encode(Packets.publish(new Publication("large", new byte[20_000], false), 1)),
            encode(Packets.publish(new Publication("empty", new byte[0], false), 2)),
            encode(Packets.publish(new Publication("small", new byte[] {4, 2}, false), 3)));
    while (stream.isReadable()) {
      session.onBytes(stream.readSlice(1));
    }
    messages.forEach(message -> message.acknowledge().run());

    assertThat(messages).extracting(one -> one.head().payloadBytes()).containsExactly(20_000, 0, 2);
    assertThat(messages.get(0).payload()).isEmpty();
    assertThat(messages.get(2).payload().toByteArray()).containsExactly(4, 2);
    assertThat(sent).containsExactly("40020001", "40020002", "40020003");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void sendsTheBytesOfTheStandardAndKnowsTheirNumber(boolean version5) {
    packets = new Packets(version5);
    Publication will = new Publication("w", new byte[] {7}, true);

    assertThat(ByteBufUtil.hexDump(encode(packets.connect("c", false, "u", "p", will))))
        .isEqualTo(
            version5
                ? "101b00044d51545405ee003c0000016300000177000107000175000170"
                : "101900044d51545404ee003c000163000177000107000175000170");
    assertThat(hexOfStart(encode(Packets.subscribe("t"))))
        .isEqualTo(version5 ? "820700010000017411" : "8206000100017401");
    for (int bytes : new int[] {0, 120, 121, 122, 20_000}) {
      Publication message = new Publication("é", new byte[bytes], false);
      assertThat(packets.publishBytes(message))
          .isEqualTo(encode(Packets.publish(message, 1)).readableBytes());
    }
  }

  @Test
  void thePropertiesOfAMessageAreSkippedWhateverTheirSize() {
    subscribe(true);
    // The packet has 2 MiB of properties, and then one byte.
    receive("32" + "8a808001" + "000174" + "0001" + "80808001");
    for (int i = 0; i < 32; i++) {
      session.onBytes(Unpooled.wrappedBuffer(new byte[64 << 10]));
    }
    receive("07");

    assertThat(messages.get(0).payload().toByteArray()).containsExactly(7);
  }

  @Test
  void arrivingBytesCountAsLifeAndSilenceDoesNot() {
    subscribe(true);
    ByteBuf slow = encode(Packets.publish(new Publication("t", new byte[MAX_BYTES], false), 1));
    while (slow.isReadable()) {
      pass(BrokerSession.SILENCE_SECONDS);
      session.onBytes(slow.readSlice(Math.min(10, slow.readableBytes())));
    }
    assertThat(messages).hasSize(1);
    assertThat(sent).hasSizeGreaterThan(100).containsOnly(PING);

    pass(BrokerSession.SILENCE_SECONDS + 1);
    assertThat(failure()).contains("nothing came from it for 10 s");
  }

  @Test
  void aSessionWithoutRoomWaitsAndKeepsItsConnection() {
    subscribe(true);
    full = true;
    session.onBytes(encode(Packets.publish(new Publication("t", new byte[5], false), 1)));
    pass(3_600);
    assertThat(session.isWaiting()).isTrue();
    assertThat(session.ready).isCompleted();

    full = false;
    session.resume();
    assertThat(messages).hasSize(1);
    assertThat(session.lost).isNotDone();
  }

  @Test
  void aLargeResultGetsTheTimeOfASlowLinkAndASmallOneDoesNot() {
    receive("2003000000");
    CompletableFuture<Object> large = publish(2_000_000);
    CompletableFuture<Object> small = publish(10);
    pass(250);
    receive("40020001");
    assertThat(large).isCompleted();

    pass(BrokerSession.SILENCE_SECONDS + 1);
    assertThat(small).isCompletedExceptionally();
    assertThat(publish(10)).isCompletedExceptionally();
  }

  @Test
  void aBrokerThatAnswersOnlyPingsIsGivenUp() {
    receive("2003000000");
    CompletableFuture<Object> result = publish(10);
    for (int i = 0; i <= BrokerSession.ANSWER_SECONDS; i++) {
      receive(PONG);
      pass(1);
    }

    assertThat(result).isCompletedExceptionally();
    assertThat(failure()).contains("did not answer");
  }

  @Test
  void publishingKeepsTheReceiveMaximumAndReportsARefusal() {
    receive("2006000003" + "210001");
    CompletableFuture<Object> first = publish(1);
    CompletableFuture<Object> second = publish(1);
    assertThat(sent).hasSize(1);

    receive("4003000187" + "4003000210");
    assertThat(first).isCompletedExceptionally();
    assertThat(second).isCompleted();
  }

  @Test
  void aRefusedSubscriptionNamesItsReason() {
    subscribe(true);
    receive("900400010087");

    assertThat(session.ready).isCompletedExceptionally();
    assertThat(failure()).contains("refused the subscription: not authorized");
  }

  @ParameterizedTest
  @ValueSource(strings = {"20ffffff7f", "20ffffffffff", "2000", "32ffffff7f000174000100", "f000"})
  void aSinkEndsItsConnectionAtAPacketThatItCannotExpect(String hex) {
    receive("2003000000");
    receive(hex);

    assertThat(session.lost).isCompletedExceptionally();
  }

  @Test
  void randomBytesEndTheSessionOrAreRead() {
    for (int seed = 0; seed < 5_000; seed++) {
      Random random = new Random(seed);
      subscribe(random.nextBoolean());
      byte[] bytes = new byte[40];
      random.nextBytes(bytes);
      bytes[1] &= 0x1F;
      bytes[2] = 0;
      bytes[3] &= 0x07;
      session.onBytes(Unpooled.wrappedBuffer(bytes));

      assertThat(failure()).as("seed %d", seed).matches("none|java.io.IOException: .*");
    }
  }

  @Test
  void aLostSessionIsAnEventAndAProblemForTenMinutesAtAnyOwner() {
    connect(NO_SESSION + GRANTED);
    moveTo(watchOf("session"));
    connect(NO_SESSION + GRANTED);
    connect(NO_SESSION + GRANTED);
    assertThat(events).containsExactly("pipeline-session-lost");

    for (int second = 0; second < 600; second++) {
      assertThat(watch.problem()).get().asString().contains("lost its session");
      moveTo(watchOf("session"));
      connect(RESUMED + GRANTED);
      nowNanos += 1_000_000_000;
    }
    assertThat(watch.problem()).isEmpty();
  }

  @Test
  void aFirstSubscriptionAResumedSessionAndAnotherBrokerAreNoLoss() {
    connect(NO_SESSION);
    connect(NO_SESSION + GRANTED);
    connect(RESUMED + GRANTED);
    moveTo(watchOf("another session"));
    connect(NO_SESSION + GRANTED);

    assertThat(events).isEmpty();
    assertThat(watch.problem()).isEmpty();
  }

  @Test
  void aSessionThatAnotherOwnerBeginsMeanwhileIsNoLoss() {
    session = create(true);
    watch.adopt(watch.notes().toBuilder().setFilter("t").build());
    receive(NO_SESSION);

    assertThat(watch.problem()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    NO_SESSION + "900400010000, only QoS 0, WARNING",
    "20080000051100000000" + GRANTED + ", only 0 s, WARNING",
    "20080000051100000e10" + GRANTED + ", only 3600 s, INFO"
  })
  void aWeakerPromiseIsAProblemUntilTheBrokerGrantsAll(
      String answers, String fault, Severity severity) {
    connect(answers);
    assertThat(watch.problem().orElseThrow().summary()).contains(fault);
    assertThat(watch.problem().orElseThrow().severity()).isEqualTo(severity);

    connect(RESUMED + GRANTED);
    assertThat(watch.problem()).isEmpty();
  }

  @Test
  void aResumedSessionGivesUpItsEarlierFilter() {
    watch.onSubscribed("u", 1);
    connect(RESUMED + "b00400020000" + GRANTED);

    assertThat(sent).containsExactly("a206000200000175", "820700010000017411");
    assertThat(watch.confirmedFilter()).isEqualTo("t");
  }
}
