// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class RecentRecordsTest {
  private static final NodeId OWNER = NodeId.of(new byte[NodeId.BYTES]);

  private final RecentRecords recent = new RecentRecords();

  @Test
  void findsTheNewestRecordOfAnIdWhileTheRingWrapsAndGrows() {
    Random random = new Random(1);
    Deque<SignedRecord> newestFirst = new ArrayDeque<>();
    for (int step = 0; step < 5_000; step++) {
      if (newestFirst.isEmpty() || random.nextInt(100) < 55) {
        newestFirst.addFirst(record(collidingId(random), step));
        recent.add(newestFirst.getFirst(), step % 2);
      } else {
        newestFirst.removeLast();
        recent.removeOldest();
      }

      int id = collidingId(random);
      assertThat(recent.record(recent.find(id)))
          .isSameAs(newestFirst.stream().filter(one -> one.id() == id).findFirst().orElse(null));
      assertThat(recent.hotCount())
          .isEqualTo(newestFirst.stream().filter(one -> one.version() % 2 == 1).count());
    }
  }

  @Test
  void removedEntryDoesNotAffectTheNextUserOfItsSlot() {
    long removed = recent.add(record(0, 0), 1);
    for (int id = 1; id < 100; id++) {
      recent.removeOldest();
      long entry = recent.add(record(id, 0), 1);

      recent.stopAnnouncing(removed);

      assertThat(recent.isHot(entry)).isTrue();
      assertThat(recent.isHot(removed)).isFalse();
    }
  }

  private static int collidingId(Random random) {
    return 8 * random.nextInt(-200, 200);
  }

  private static SignedRecord record(int id, long version) {
    Bytes signature = Bytes.of(ByteBuffer.allocate(Integer.BYTES).putInt(id).array());
    return new SignedRecord(OWNER, RecordKey.LABELS, version, Bytes.EMPTY, signature);
  }
}
