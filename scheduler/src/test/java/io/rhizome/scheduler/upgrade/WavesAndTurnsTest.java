// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class WavesAndTurnsTest {
  private static final long SKIP_AFTER = 100;

  private final Waves waves = new Waves(List.of(List.of("a"), List.of("b")), SKIP_AFTER);

  private static UpgradeHost host(
      int number, String site, boolean present, Stage stage, String... duties) {
    byte[] id = new byte[NodeId.BYTES];
    id[0] = (byte) number;
    return new UpgradeHost(
        NodeId.of(id),
        "n" + number,
        site,
        present,
        site.startsWith("v"),
        stage,
        new TreeSet<>(List.of(duties)));
  }

  private int waveAt(long nanos, UpgradeHost... first) {
    List<UpgradeHost> hosts = new ArrayList<>(List.of(first));
    hosts.add(host(9, "b", true, Stage.WAITING));
    return waves.advance(UpgradeProgress.NONE, hosts, nanos).wave();
  }

  @Test
  void aWaveEndsWithoutItsAbsentNodesOnceAnotherRunsTheRelease() {
    assertThat(waveAt(0, host(1, "a", true, Stage.DONE), host(2, "a", true, Stage.FETCHING)))
        .isZero();
    assertThat(waveAt(1, host(1, "a", true, Stage.DONE), host(2, "a", false, Stage.UNKNOWN)))
        .isOne();
  }

  @Test
  void aWaveThatIsAwayIsSkippedOnlyAfterItsTime() {
    assertThat(waveAt(0, host(1, "a", false, Stage.UNKNOWN))).isZero();
    assertThat(waveAt(SKIP_AFTER, host(1, "a", false, Stage.UNKNOWN))).isOne();
  }

  @Test
  void aWaveWithoutNodesThatTakePartIsSkippedAtOnce() {
    assertThat(waveAt(0, host(1, "a", true, Stage.EXCLUDED))).isOne();
  }

  @Test
  void aWaveWhoseOnlyTrialVanishedNeverEnds() {
    assertThat(waveAt(0, host(1, "a", false, Stage.SWITCHING))).isZero();
    assertThat(waveAt(9 * SKIP_AFTER, host(1, "a", false, Stage.SWITCHING))).isZero();
  }

  @Test
  void aVoterWaitsWhileAnotherIsAway() {
    UpgradeHost self = host(1, "v1", true, Stage.READY);

    assertThat(
            Turns.plan(self, List.of(self, host(2, "v2", false, Stage.WAITING)), false).obstacle())
        .isEqualTo("n2 votes too, and is away");
  }

  @Test
  void theOnlyHolderOfAModelGoesUnlessTheOtherIsAwayForItsSwitch() {
    UpgradeHost self = host(1, "a", true, Stage.READY, "holds m");

    assertThat(
            Turns.plan(self, List.of(self, host(2, "b", false, Stage.WAITING, "holds m")), false)
                .obstacle())
        .isEmpty();
    assertThat(
            Turns.plan(self, List.of(self, host(2, "b", false, Stage.SWITCHING, "holds m")), false)
                .obstacle())
        .isEqualTo("n2 is switching, and no other node holds m");
  }

  @Test
  void theLastPresentHolderWaitsABoundedTimeForOneThatHasYetToSwitch() {
    UpgradeHost self = host(1, "a", true, Stage.READY, "holds m");
    UpgradeHost away = host(2, "b", false, Stage.READY, "holds m");
    Turns turns = new Turns(new TreeMap<>(), false);

    for (long nanos : List.of(5L, 14L)) {
      assertThat(turns.ask(self, List.of(self, away), false, 10, nanos).obstacle())
          .isEqualTo("n2 is away, and no other node holds m");
    }
    assertThat(turns.ask(self, List.of(self, away), false, 10, 15).obstacle()).isEmpty();
    assertThat(Turns.absentSharer(self, List.of(self, host(2, "b", false, Stage.DONE, "holds m"))))
        .isEmpty();
    assertThat(
            Turns.absentSharer(
                self, List.of(self, away, host(3, "c", true, Stage.READY, "holds m"))))
        .isEmpty();
  }

  @Test
  void aPromiseBindsUntilItsLeaseEnds() {
    UpgradeHost self = host(1, "a", true, Stage.READY);
    NodeId asker = host(2, "b", true, Stage.READY).id();
    Turns turns = new Turns(new TreeMap<>(), false);
    assertThat(turns.onAsked(asker, new Turns.Promise("", 10, 0))).isTrue();

    assertThat(turns.ask(self, List.of(self), false, 0, 9).asked()).containsExactly(asker);
    turns.onAnswers(false);
    assertThat(turns.ask(self, List.of(self), false, 0, 10).asked()).isEmpty();
  }

  @Test
  void aWaveLastsWhileItsNodesProveTheRelease() {
    assertThat(waveAt(0, host(1, "a", true, Stage.DONE), host(2, "a", true, Stage.PROVING)))
        .isZero();
    assertThat(waveAt(9 * SKIP_AFTER, host(1, "a", true, Stage.PROVING))).isZero();
    assertThat(waveAt(9 * SKIP_AFTER, host(1, "a", false, Stage.PROVING))).isZero();
  }

  @Test
  void aSiteThatIsCutOffStopsWaitingForTheSwitchOfAFarNodeOnly() {
    UpgradeHost self = host(1, "a", true, Stage.READY, "holds m");
    UpgradeHost far = host(2, "b", false, Stage.SWITCHING, "holds m");
    UpgradeHost near = host(3, "a", false, Stage.SWITCHING);
    List<UpgradeHost> hosts = List.of(self, far, near);
    Turns turns = new Turns(new TreeMap<>(), false);
    assertThat(turns.onAsked(far.id(), new Turns.Promise("", 99, 0))).isTrue();

    assertThat(turns.forgetLost(self, hosts, 10, 5)).isEqualTo(hosts);
    assertThat(turns.forgetLost(self, hosts, 10, 15)).containsExactly(self, near);
    assertThat(turns.promises(15)).isEmpty();
  }
}
