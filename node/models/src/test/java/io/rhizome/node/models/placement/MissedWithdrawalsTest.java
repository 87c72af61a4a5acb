// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.models.placement.MissedWithdrawals.Withdrawal;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MissedWithdrawalsTest {
  private static final NodeId SHIP = NodeId.ofPublicKey(new byte[] {1});
  private static final NodeId PORT = NodeId.ofPublicKey(new byte[] {2});
  private static final Residency STANDBY =
      new Residency("m", 3, "ab".repeat(32), Residency.State.EVICTED);
  private static final Withdrawal UNLOAD = new Withdrawal(new VersionKey("m", 3), false);
  private static final Withdrawal REMOVAL = new Withdrawal(new VersionKey("m", 3), true);

  @TempDir Path dir;
  private final Map<NodeId, KnownMember> members = new TreeMap<>();
  private MissedWithdrawals missed;

  @BeforeEach
  void missAnUnloadAndARemoval() throws IOException {
    set(SHIP, false, STANDBY);
    set(PORT, true);
    restart();
    missed.add(List.of(UNLOAD, REMOVAL), Set.of());
  }

  private void restart() throws IOException {
    missed = new MissedWithdrawals(StateDirectory.open(dir), () -> List.copyOf(members.values()));
  }

  private void set(NodeId node, boolean present, Residency... models) {
    members.put(node, new KnownMember(node, present, 0, new TreeMap<>(), List.of(models)));
  }

  private void passQuietly() {
    for (int tick = 0; tick < MissedWithdrawals.LAST_TICKS; tick++) {
      assertThat(missed.tick()).isEmpty();
    }
  }

  @Test
  void repeatsThemWhenTheHolderIsBackUntilItsCopyIsGone() throws IOException {
    passQuietly();
    restart();

    set(SHIP, true, STANDBY);
    assertThat(missed.tick()).containsExactly(UNLOAD, REMOVAL);
    set(SHIP, true, STANDBY.in(Residency.State.STORED));
    assertThat(missed.tick()).containsExactly(REMOVAL);
    set(SHIP, true);
    passQuietly();
    assertThat(dir.resolve("missed-withdrawals")).isEmptyFile();
  }

  @Test
  void leavesAVersionAloneThatWasLoadedAgainMeanwhile() {
    set(PORT, true, STANDBY.in(Residency.State.READY));
    passQuietly();

    set(SHIP, true, STANDBY);
    assertThat(missed.tick()).isEmpty();
  }

  @Test
  void forgetsARetiredNodeAndNotesOnlyHoldersThatGaveNoAnswer() {
    members.remove(SHIP);
    passQuietly();
    assertThat(dir.resolve("missed-withdrawals")).isEmptyFile();

    set(PORT, true, STANDBY);
    missed.add(List.of(UNLOAD), Set.of());
    assertThat(missed.tick()).isEmpty();
    missed.add(List.of(UNLOAD), Set.of(PORT));
    assertThat(missed.tick()).containsExactly(UNLOAD);
  }

  @Test
  void remembersAWholeFleetAndWarnsBeforeItForgets() throws IOException {
    for (int i = 0; i < 7_000; i++) {
      set(NodeId.ofPublicKey(new byte[] {(byte) (i >> 8), (byte) i}), false, STANDBY);
    }
    missed.add(List.of(UNLOAD), Set.of());
    assertThat(missed.limitProblem()).isEmpty();

    missed.add(List.of(REMOVAL), Set.of());
    restart();

    assertThat(missed.limitProblem().orElseThrow().summary()).startsWith("14002 of at most 16384");
    set(SHIP, true, STANDBY);
    assertThat(missed.tick()).containsExactly(UNLOAD, REMOVAL);
  }
}
