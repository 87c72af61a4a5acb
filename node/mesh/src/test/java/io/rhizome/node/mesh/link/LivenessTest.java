// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.link.Liveness.Action;
import io.rhizome.node.mesh.link.Liveness.Use;
import io.rhizome.node.mesh.link.PathWatch.Trust;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LivenessTest {
  private static final LinkProfile LAN = LinkProfile.UNKNOWN;
  private static final LinkProfile PRICED = new LinkProfile(true, false, 0);
  private static final LinkProfile THIN =
      new LinkProfile(false, true, TimeUnit.MILLISECONDS.toNanos(1_000));

  private final Liveness liveness = new Liveness();
  private Trust trust = Trust.TRUSTED;

  private int secondsUntil(Action wanted, Use use, LinkProfile link) {
    int seconds = 1;
    while (liveness.onTick(use, link, trust) != wanted && seconds < 1_000) {
      seconds++;
    }
    return seconds;
  }

  @Test
  void closesASilentConnectionSoonWhileACallWaits() {
    assertThat(secondsUntil(Action.PING, Use.CALL, PRICED)).isEqualTo(10);
    assertThat(secondsUntil(Action.CLOSE, Use.CALL, PRICED)).isEqualTo(6);
  }

  @Test
  void pingsEarlyOnADoubtedPathButClosesNoSooner() {
    trust = Trust.DOUBTED;
    assertThat(secondsUntil(Action.PING, Use.STREAM, LAN)).isEqualTo(2);
    assertThat(secondsUntil(Action.CLOSE, Use.STREAM, LAN)).isEqualTo(14);
  }

  @Test
  void leavesAReplacedPathSoonUnlessThePeerAnswers() {
    trust = Trust.REPLACED;
    for (int i = 0; i < 10; i++) {
      assertThat(secondsUntil(Action.PING, Use.STREAM, PRICED)).isEqualTo(2);
      liveness.onRead(31);
    }
    assertThat(secondsUntil(Action.CLOSE, Use.STREAM, PRICED)).isEqualTo(4);
  }

  @Test
  void waitsLongerForTheAnswerOnAThinLink() {
    assertThat(secondsUntil(Action.CLOSE, Use.CALL, THIN)).isEqualTo(10 + 5 + 8 + 8 + 1);
  }

  @Test
  void countsAnyByteAsASignOfLife() {
    for (int i = 0; i < 100; i++) {
      assertThat(secondsUntil(Action.PING, Use.CALL, LAN)).isEqualTo(10);
      liveness.onRead(1);
    }
  }

  @Test
  void pingsRarelyOnAMeteredLinkButKeepsNatMappings() {
    assertThat(secondsUntil(Action.PING, Use.IDLE, PRICED)).isEqualTo(150);
    liveness.onRead(31);
    assertThat(secondsUntil(Action.PING, Use.SERVER, PRICED)).isEqualTo(170);
    liveness.onRead(31);
    assertThat(secondsUntil(Action.PING, Use.STREAM, PRICED)).isEqualTo(45);
    liveness.onRead(31);
    assertThat(secondsUntil(Action.PING, Use.SERVER, LAN)).isEqualTo(10);
  }

  @Test
  void skipsTicksOnlyWhileNobodyWaitsAndPingsAtTheSameTime() {
    assertThat(liveness.ticksUntilDue(Use.CALL)).isOne();
    assertThat(liveness.ticksUntilDue(Use.STREAM)).isOne();

    int seconds = 0;
    int ticks = 0;
    for (Action action = Action.NONE; action == Action.NONE; ticks++) {
      int due = liveness.ticksUntilDue(Use.IDLE);
      seconds += due;
      liveness.skipTicks(due - 1);
      action = liveness.onTick(Use.IDLE, PRICED, trust);
    }

    assertThat(seconds).isEqualTo(150);
    assertThat(ticks).isEqualTo(15);
    assertThat(liveness.ticksUntilDue(Use.IDLE)).as("while its ping is unanswered").isOne();
    liveness.onRead(8_000);
    assertThat(liveness.ticksUntilDue(Use.SERVER)).as("while it owes a receipt").isOne();
  }

  @Test
  void sendsReceiptsForAnUploadBehindWhichTheSendersPingWaits() {
    liveness.onRead(8_000);

    assertThat(secondsUntil(Action.PING, Use.SERVER, THIN)).isEqualTo(2);
  }

  @Test
  void checksOnAClientThatTakesAnAnswerSilently() {
    liveness.onWrite(8_000);

    assertThat(secondsUntil(Action.PING, Use.SERVER, PRICED)).isEqualTo(10);
  }
}
