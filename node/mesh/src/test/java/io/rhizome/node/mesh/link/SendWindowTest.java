// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs senders over a link with a queue without limit, in steps of one millisecond. */
final class SendWindowTest {
  private static final long MILLI = 1_000_000;

  private final List<Sender> senders = new ArrayList<>();
  private long nowNanos = -3_333 * MILLI;
  private long kbit;
  private long rttMillis;
  private long linkFreeNanos = nowNanos;
  private long longestQueueMillis;

  private final class Sender {
    final SendWindow window = new SendWindow(nowNanos);
    final Queue<Long> acknowledgementNanos = new ArrayDeque<>();
    long pendingBytes;
    long newBytes;
    long writtenBytes;
    int markers;

    Sender(long bytes) {
      senders.add(this);
      send(bytes);
    }

    void send(long bytes) {
      pendingBytes += bytes;
      newBytes += bytes;
    }

    void step() {
      while (!acknowledgementNanos.isEmpty() && acknowledgementNanos.element() <= nowNanos) {
        acknowledgementNanos.remove();
        window.onAcknowledged(nowNanos);
      }
      if (window.beginWriting(nowNanos, newBytes)) {
        mark();
      }
      newBytes = 0;
      while (window.onWritten(nowNanos, write())) {
        mark();
      }
      assertThat(pendingBytes == 0 || !acknowledgementNanos.isEmpty()).as("not stuck").isTrue();
    }

    int write() {
      int bytes = (int) Math.min(pendingBytes, window.roomBytes(nowNanos));
      pendingBytes -= bytes;
      writtenBytes += bytes;
      linkFreeNanos = Math.max(linkFreeNanos, nowNanos) + bytes * 8L * MILLI / kbit;
      return bytes;
    }

    void mark() {
      markers++;
      acknowledgementNanos.add(linkFreeNanos + rttMillis * MILLI);
    }
  }

  private void setLink(long kbit, long rttMillis) {
    this.kbit = kbit;
    this.rttMillis = rttMillis;
  }

  private Sender startEndlessSender() {
    return new Sender(Long.MAX_VALUE / 2);
  }

  /** Returns the share of the link that the senders have used meanwhile. */
  private double run(long millis) {
    long before = senders.stream().mapToLong(sender -> sender.writtenBytes).sum();
    longestQueueMillis = 0;
    for (long i = 0; i < millis; i++) {
      senders.forEach(Sender::step);
      longestQueueMillis = Math.max(longestQueueMillis, (linkFreeNanos - nowNanos) / MILLI);
      nowNanos += MILLI;
    }
    long bytes = senders.stream().mapToLong(sender -> sender.writtenBytes).sum() - before;
    return bytes * 8.0 / (kbit * millis);
  }

  @ParameterizedTest
  @CsvSource({
    "64, 800, 0.90, 1800",
    "512, 1, 0.99, 300",
    "512, 100, 0.98, 400",
    "20000, 100, 0.98, 300",
    "100000, 600, 0.93, 800",
    "1000000, 1, 0.99, 150"
  })
  void fillsALinkAndKeepsItsQueueShort(long kbit, long rttMillis, double share, long queueMillis) {
    setLink(kbit, rttMillis);
    startEndlessSender();
    run(20_000);

    assertThat(run(100_000)).isGreaterThan(share);
    assertThat(longestQueueMillis).isLessThan(queueMillis);
  }

  @ParameterizedTest
  @CsvSource({"2", "100", "600"})
  void keepsUpWithTheSlowStartOfTcp(long rttMillis) {
    setLink(10_000_000, rttMillis);
    Sender sender = startEndlessSender();
    long byTcp = 0;
    for (int round = 0; round < 7; round++) {
      run(rttMillis + 1);
      byTcp += 14_600L << round;
      assertThat(sender.writtenBytes).as("round %d", round).isGreaterThan(byTcp * 9 / 10);
    }
  }

  @ParameterizedTest
  @CsvSource({"512, 20", "512, 100", "2000, 40", "20000, 100", "1000000, 1"})
  void connectionsOnOneLinkDoNotOutbidEachOther(long kbit, long rttMillis) {
    setLink(kbit, rttMillis);
    for (int i = 0; i < 3; i++) {
      startEndlessSender();
      run(3_700);
    }
    run(100_000);

    assertThat(run(100_000)).isGreaterThan(0.95);
    assertThat(longestQueueMillis).isLessThan(900);
  }

  @Test
  void keepsTheQueueOfAThinLinkShortFromTheStart() {
    setLink(512, 20);
    startEndlessSender();

    run(500);
    assertThat(longestQueueMillis).isLessThan(250);
    run(2_000);
    assertThat(longestQueueMillis).isLessThan(200);
  }

  @Test
  void followsALinkThatBecomesNarrow() {
    setLink(5_000, 20);
    startEndlessSender();
    run(5_000);
    setLink(512, 20);
    run(40_000);

    run(10_000);
    assertThat(longestQueueMillis).isLessThan(300);
  }

  @Test
  void doesNotStarveIfAnotherProgramAddsASecondOfQueue() {
    setLink(20_000, 10);
    startEndlessSender();
    run(5_000);
    setLink(20_000, 1_010);

    assertThat(run(8_000)).isGreaterThan(0.1);
    run(20_000);
    assertThat(run(20_000)).isGreaterThan(0.85);
  }

  @Test
  void sendsNoMarkerForSmallMessages() {
    setLink(512, 100);
    Sender sender = new Sender(0);
    for (int i = 0; i < 1_000; i++) {
      sender.send(500);
      run(20);
      assertThat(sender.pendingBytes).isZero();
    }

    assertThat(sender.markers).isZero();
  }
}
