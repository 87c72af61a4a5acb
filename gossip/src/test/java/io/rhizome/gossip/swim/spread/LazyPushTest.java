// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import static io.rhizome.gossip.swim.Fixtures.own;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LazyPushTest {
  private static final long MILLI = 1_000_000;

  private final LazyPush lazyPush = new LazyPush();
  private final SignedRecord labels = own(1, 1).announce().get(0);

  @Test
  void stopsAnnouncingARecordAtTheLimitButStillServesIt() {
    lazyPush.add(labels);
    for (int i = 0; i < LazyPush.ANNOUNCEMENTS; i++) {
      assertThat(lazyPush.announce(10)).containsExactly(labels.id());
    }
    assertThat(lazyPush.announce(10)).isEmpty();
    assertThat(lazyPush.get(labels.id())).isEqualTo(labels);
  }

  @Test
  void doesNotAnnounceOrServeASupersededRecord() {
    OwnRecords one = own(1, 1);
    SignedRecord first = one.announce().get(0);
    SignedRecord second = one.announce().get(0);
    lazyPush.add(first);
    lazyPush.supersede(first);
    lazyPush.add(second);
    assertThat(lazyPush.announce(10)).containsExactly(second.id());
    assertThat(lazyPush.get(first.id())).isNull();
  }

  @Test
  void announcesTheLeastAnnouncedRecordFirst() {
    lazyPush.add(labels);
    lazyPush.announce(10);
    SignedRecord other = own(2, 1).announce().get(0);
    lazyPush.add(other);
    lazyPush.announce(1);
    assertThat(lazyPush.announce(1)).containsExactly(other.id());
  }

  @Test
  void requestsOnlyMissingRecordsThatAreNotYetRequested() {
    lazyPush.add(labels);
    assertThat(lazyPush.onHave(0, List.of(labels.id(), 5))).containsExactly(5);
    assertThat(lazyPush.onHave(900 * MILLI, List.of(5, 6))).containsExactly(6);
  }

  @Test
  void requestsARecordAgainIfTheFirstRequestTimesOut() {
    lazyPush.onHave(0, List.of(5));
    assertThat(lazyPush.onHave(1_500 * MILLI, List.of(5))).containsExactly(5);
  }

  @Test
  void anUnrequestedRecordIsStoredButNotAnnounced() {
    lazyPush.addReceived(labels);
    assertThat(lazyPush.announce(10)).isEmpty();
    assertThat(lazyPush.get(labels.id())).isEqualTo(labels);
    assertThat(lazyPush.onHave(0, List.of(labels.id()))).isEmpty();
  }

  @Test
  void announcesRecordsThatWereRequestedOrSentByTheirOwner() {
    SignedRecord other = own(2, 1).announce().get(0);
    lazyPush.onHave(0, List.of(labels.id()));
    lazyPush.addReceived(labels);
    lazyPush.onReceivedFirst(0, other);
    lazyPush.addReceived(other);
    assertThat(lazyPush.announce(10)).containsExactly(labels.id(), other.id());
  }

  @Test
  void doesNotRequestSupersededRecords() {
    lazyPush.add(labels);
    lazyPush.supersede(labels);
    assertThat(lazyPush.onHave(0, List.of(labels.id()))).isEmpty();
  }

  @Test
  void usesDedicatedPacketsForVeryFewOrVeryManyIds() {
    assertThat(lazyPush.needsDedicatedPacket()).isFalse();
    lazyPush.add(labels);
    assertThat(lazyPush.needsDedicatedPacket()).isTrue();
    news(100).forEach(lazyPush::add);
    assertThat(lazyPush.needsDedicatedPacket()).isFalse();
    news(400).forEach(lazyPush::add);
    assertThat(lazyPush.needsDedicatedPacket()).isTrue();
  }

  @Test
  void evictsTheOldestRecordsWhenFull() {
    List<SignedRecord> many = news(20_000);
    many.forEach(lazyPush::add);
    assertThat(lazyPush.get(many.get(0).id())).isNull();
    assertThat(lazyPush.get(many.get(19_999).id())).isNotNull();
    assertThat(lazyPush.announce(10)).hasSize(10);
  }

  private static List<SignedRecord> news(int count) {
    OwnRecords two = own(2, 1);
    return Stream.generate(() -> two.announce().get(0)).limit(count).toList();
  }
}
