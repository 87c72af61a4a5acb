// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.simulator.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the gossip of a fleet, whose ships are leaves. */
@Tag("slow")
class SimulatedFleetTest {
  private static SimulatedFleet fleet(int ships, boolean behindNats) {
    SimulatedFleet fleet = new SimulatedFleet(ships, behindNats);
    fleet.addShips(ships);
    fleet.simulation().run(ofMinutes(2));
    assertThat(fleet.shipsInContact()).isEqualTo(ships);
    return fleet;
  }

  private static void awaitContact(SimulatedFleet fleet, int ships, Duration limit) {
    fleet.simulation().runUntil(limit, () -> fleet.shipsInContact() == ships);
    assertThat(fleet.shipsInContact()).isEqualTo(ships);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aShipKnowsAndPaysNothingForOtherShipsThatComeAndGo(boolean behindNats) {
    double few = fleet(4, behindNats).bytesPerSecondWhileOthersComeAndGo().getAverage();
    SimulatedFleet large = fleet(64, behindNats);

    assertThat(large.bytesPerSecondWhileOthersComeAndGo().getMax())
        .isLessThan(1.25 * few)
        .isLessThan(80);
    assertThat(large.ship(0).view().members()).hasSize(4);
    assertThat(large.ship(0).view().models()).hasSize(4 * 20);
    assertThat(large.office().get(0).view().models()).hasSize(67 * 20);
  }

  @Test
  void allShipsReturnTogetherAfterAnOutageAndAfterARestartOfTheOffice() {
    SimulatedFleet fleet = fleet(64, true);
    IntStream.range(0, 64).forEach(i -> fleet.uplink(i).loss(1));
    fleet.simulation().run(ofMinutes(2));
    assertThat(fleet.office().get(0).view().members().values())
        .filteredOn(member -> member.status().usable())
        .hasSize(3);
    IntStream.range(0, 64).forEach(i -> fleet.uplink(i).loss(0));
    awaitContact(fleet, 64, ofSeconds(45));

    fleet.simulation().run(ofMinutes(1));
    long before = fleet.uplink(0).bytes();
    fleet.startOffice();
    awaitContact(fleet, 64, ofSeconds(45));
    fleet.simulation().run(ofMinutes(1));
    assertThat(fleet.uplink(0).bytes() - before).isLessThan(80_000);
    assertThat(fleet.ship(0).view().models()).hasSize(4 * 20);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void shipsLearnOfADeathAtTheOfficeThoughTheyMissedRefutations(int victim) {
    SimulatedFleet fleet = fleet(8, true);
    fleet.bytesPerSecondWhileOthersComeAndGo();
    SimNode dead = fleet.office().get(victim);
    fleet.simulation().crash(dead);
    fleet.simulation().run(ofSeconds(45));

    for (int i = 0; i < 8; i++) {
      assertThat(fleet.ship(i).statusOf(dead)).isEqualTo(Member.Status.DEAD);
      assertThat(fleet.office().get((victim + 1) % 3).statusOf(fleet.ship(i)))
          .isEqualTo(Member.Status.ALIVE);
    }
  }

  @Test
  void shipsThatReachEachOtherMeetWhileTheOfficeIsGoneAndPartWhenItReturns() {
    SimulatedFleet fleet = fleet(6, false);
    IntStream.range(1, 6).forEach(i -> fleet.startShip(i, List.of(fleet.ship(0).endpoint())));
    fleet.simulation().run(ofMinutes(1));
    assertThat(fleet.ship(0).view().members()).hasSize(4);

    fleet.office().forEach(fleet.simulation()::crash);
    fleet.simulation().run(ofMinutes(3));
    assertThat(fleet.ship(5).view().models()).hasSize(6 * 20);

    fleet.startOffice();
    awaitContact(fleet, 6, ofSeconds(60));
    fleet.simulation().run(ofSeconds(2));
    assertThat(fleet.ship(5).view().members()).hasSize(4);
  }

  @Test
  void noShipSuspectsARestartedOfficeHoweverLongItWasDown() {
    for (int seconds = 8; seconds <= 40; seconds++) {
      SimulatedFleet fleet = new SimulatedFleet(seconds, true);
      fleet.addShips(4);
      fleet.simulation().run(ofSeconds(90));
      fleet.office().forEach(fleet.simulation()::crash);
      fleet.simulation().run(ofSeconds(seconds));

      fleet.startOffice();
      fleet.simulation().run(ofSeconds(25));

      assertThat(fleet.shipsInContact()).as("down for %d s", seconds).isEqualTo(4);
    }
  }
}
