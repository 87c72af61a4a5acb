// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.MessageSerials;
import io.rhizome.node.pipelines.mqtt.MessageIds.Delivery;
import io.rhizome.node.pipelines.mqtt.MessageIds.Series;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All messages here have the same topic and payload, so only their serials tell them apart. */
class MessageIdsTest {
  private final Random salts = new Random(1);
  private MessageIds ids = new MessageIds(salts::nextLong);
  private Series series = ids.open(false);

  private String finish(int number, boolean duplicate) {
    Delivery delivery = series.identify(number, duplicate);
    series.onAcknowledged(delivery);
    return delivery.serial();
  }

  private void ping() {
    series.onPingSent();
    series.onPingAnswered();
  }

  private void reconnect(boolean closedByBroker, boolean resumed) {
    series.end(closedByBroker);
    series = ids.open(resumed);
  }

  private void moveToNextOwner(MessageSerials notes) {
    ids = new MessageIds(salts::nextLong);
    ids.adopt(notes);
    series = ids.open(true);
  }

  @Test
  void aMessageWithoutTheFlagIsNewWhateverItsNumber() {
    List<String> serials = new ArrayList<>();
    IntStream.of(1, 1, 1, 2, 1, 0, 0).forEach(number -> serials.add(finish(number, false)));
    reconnect(true, true);
    IntStream.range(0, 140_000).forEach(i -> serials.add(finish(i % 65_535 + 1, false)));

    assertThat(serials.stream().distinct().count()).isEqualTo(serials.size());
  }

  @Test
  void theNextOwnerRepeatsSerialsThatTheNotesForesawAlsoWhenTheNumbersComeRound() {
    finish(65_534, false);
    MessageSerials notes = ids.notes().orElseThrow();
    List<String> first = List.of(finish(65_535, false), finish(1, false));

    moveToNextOwner(notes);
    assertThat(List.of(finish(65_535, true), finish(1, true))).isEqualTo(first);
  }

  @Test
  void aBrokerThatHasLostItsStateRepeatsNoSerial() {
    String old = finish(1, false);
    reconnect(true, false);
    reconnect(false, true);
    assertThat(finish(1, true)).isNotEqualTo(old);
  }

  @Test
  void aBrokerThatWentBackToItsLastSaveRepeatsNoConfirmedSerial() {
    String old = finish(1, false);
    ping();
    ping();
    reconnect(true, true);
    assertThat(finish(1, true)).isNotEqualTo(old);
  }

  @Test
  void aNumberThatIsUsedAgainRepeatsItsLatestSerialIfTheBrokerClosedTheConnection() {
    finish(1, false);
    String latest = finish(1, false);
    reconnect(true, true);
    assertThat(finish(1, true)).isEqualTo(latest);
    assertThat(finish(1, false)).isNotEqualTo(latest);
  }

  @Test
  void aRepetitionWithinAConnectionKeepsItsSerial() {
    String first = series.identify(7, false).serial();
    series.identify(8, false);

    assertThat(series.identify(7, true).serial()).isEqualTo(first);
    assertThat(ids.notes().orElseThrow().getReusesNumbers()).isFalse();
  }

  /** A message that the broker holds. */
  private record Held(int message, int number) {}

  /**
   * Connections go silent and owners die, with acknowledgements and messages lost on the way. The
   * broker counts as Mosquitto 2.0 does, or takes the lowest free number as HiveMQ CE does in
   * {@code FreePacketIdRanges}.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noNewMessageGetsAnOldSerialAndACountingBrokersRedeliveriesKeepTheirs(boolean counts) {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      ids = new MessageIds(salts::nextLong);
      series = ids.open(false);
      finish(1, false);
      int counter = counts ? 2 : 1;
      finish(counter, false);
      MessageSerials notes = ids.notes().orElseThrow();
      Deque<Held> broker = new ArrayDeque<>();
      Deque<Delivery> running = new ArrayDeque<>();
      Map<String, Integer> messagesBySerial = new HashMap<>();
      Map<Integer, String> serialsByMessage = new HashMap<>();
      boolean hears = true;
      boolean isHeard = true;
      boolean hasNewMessage = true;
      for (int step = 0; step < 300; step++) {
        List<Held> arriving = List.of();
        int event = random.nextInt(20);
        if (event < 7) {
          Held next = new Held(step, counts ? ++counter : lowestFree(broker));
          broker.add(next);
          arriving = hears ? List.of(next) : List.of();
        } else if (event < 14 && !running.isEmpty()) {
          series.onAcknowledged(running.remove());
          if (isHeard) {
            broker.remove();
          }
        } else if (event == 14 && hears && isHeard) {
          ping();
        } else if (event == 15) {
          notes = ids.notes().orElseThrow();
        } else if (event == 16) {
          hears = false;
        } else if (event == 17) {
          isHeard = false;
        } else if (event >= 18) {
          if (event == 18) {
            reconnect(false, true);
          } else {
            moveToNextOwner(notes);
          }
          notes = ids.notes().orElseThrow();
          hears = true;
          isHeard = true;
          hasNewMessage = false;
          running.clear();
          arriving = List.copyOf(broker);
        }
        for (Held held : arriving) {
          Delivery delivery = series.identify(held.number(), event >= 18);
          running.add(delivery);
          if (event < 7 && !hasNewMessage) {
            // An owner lives for a round after its first new message. Other notes have any age.
            hasNewMessage = true;
            notes = ids.notes().orElseThrow();
          }
          String serial = delivery.serial();
          assertThat(messagesBySerial.computeIfAbsent(serial, first -> held.message()))
              .as("the message of a serial, with seed %d", seed)
              .isEqualTo(held.message());
          if (counts) {
            assertThat(serialsByMessage.computeIfAbsent(held.message(), first -> serial))
                .as("the serial of a message, with seed %d", seed)
                .isEqualTo(serial);
          }
        }
      }
    }
  }

  private static int lowestFree(Deque<Held> broker) {
    return IntStream.iterate(1, number -> number + 1)
        .filter(number -> broker.stream().noneMatch(held -> held.number() == number))
        .findFirst()
        .orElseThrow();
  }
}
