// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import static io.rhizome.gossip.swim.Fixtures.own;
import static io.rhizome.gossip.swim.Fixtures.suspectMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import org.junit.jupiter.api.Test;

class BroadcastQueueTest {
  private static final int ROOM = Message.PACKET_BYTES;

  private final BroadcastQueue queue = new BroadcastQueue(3);

  @Test
  void sendsAnUpdateUpToTheLimit() {
    queue.add(suspectMessage(1, 0));
    assertThat(queue.pollMessages(ROOM, 2)).hasSize(1);
    assertThat(queue.pollMessages(ROOM, 2)).hasSize(1);
    assertThat(queue.pollMessages(ROOM, 2)).isEmpty();
    assertThat(queue.isEmpty()).isTrue();
  }

  @Test
  void sendsTheLeastSentFirstThenTheNewest() {
    queue.add(suspectMessage(1, 0));
    queue.pollMessages(ROOM, 9);
    queue.add(suspectMessage(2, 0));
    queue.add(suspectMessage(3, 0));
    assertThat(queue.pollMessages(ROOM, 9))
        .containsExactly(
            told(suspectMessage(3, 0)), told(suspectMessage(2, 0)), told(suspectMessage(1, 0)));
  }

  @Test
  void aSuspicionReplacesOnlyThatOfTheSameSource() {
    SuspectMessage anew = suspectMessage(1, 2L << 32, 0);
    queue.add(suspectMessage(1, 0));
    queue.add(suspectMessage(1, 2));
    queue.add(anew);
    assertThat(queue.pollMessages(ROOM, 9)).containsExactly(told(anew), told(suspectMessage(1, 2)));
  }

  @Test
  void anAliveReplacesAQueuedSuspicionButNotViceVersa() {
    SignedRecord alive = own(1, 1).alive();
    queue.add(suspectMessage(1, 0));
    queue.add(alive);
    assertThat(queue.pollMessages(ROOM, 9)).containsExactly(new Message.Statement(alive));
    queue.add(suspectMessage(1, 0));
    assertThat(queue.pollMessages(ROOM, 9))
        .containsExactly(told(suspectMessage(1, 0)), new Message.Statement(alive));
  }

  @Test
  void aLeaveReplacesAQueuedAlive() {
    OwnRecords one = own(1, 1);
    queue.add(one.alive());
    queue.add(one.leave());
    assertThat(queue.pollMessages(ROOM, 9)).containsExactly(new Message.Statement(one.leave()));
  }

  @Test
  void pollsOnlyMessagesThatFitThePacket() {
    SignedRecord alive = own(1, 1).alive();
    queue.add(alive);
    queue.add(own(2, 1).alive());
    int one = new Message.Statement(alive).bytes();
    assertThat(queue.pollMessages(one - 1, 9)).isEmpty();
    assertThat(queue.pollMessages(2 * one - 1, 9)).hasSize(1);
  }

  @Test
  void aFullQueueDropsTheMostSentUpdate() {
    queue.add(suspectMessage(1, 0));
    queue.pollMessages(ROOM, 9);
    queue.add(suspectMessage(2, 0));
    queue.add(suspectMessage(3, 0));
    queue.add(suspectMessage(4, 0));
    assertThat(queue.size()).isEqualTo(3);
    assertThat(queue.pollMessages(ROOM, 9)).doesNotContain(told(suspectMessage(1, 0)));
  }

  private static Message told(SuspectMessage suspectMessage) {
    return new Message.Suspect(suspectMessage);
  }
}
