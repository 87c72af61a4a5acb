// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import static io.rhizome.scheduler.placement.PlannerFixture.MODEL;
import static io.rhizome.scheduler.placement.PlannerFixture.PROFILE;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.Replica.State;
import io.rhizome.scheduler.placement.protocol.IntentRunner;
import io.rhizome.scheduler.placement.protocol.PlacementAgent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** One rule for many ships. The office is the site h, and every other site is a ship. */
class SiteQuotaTest {
  private static boolean isShip(Map<String, String> labels) {
    return !"h".equals(labels.get("site"));
  }

  private final PlannerFixture mesh = new PlannerFixture();

  private static PlacementRule onEachShip(int min, int max) {
    return PlacementRule.of(new Quota(SiteQuotaTest::isShip, min, max).withPerSite(true));
  }

  private void addNodes(String names) {
    mesh.node("h1").has(Replica.idle(MODEL, State.READY, true, PROFILE));
    List.of(names.split(" ", -1)).forEach(mesh::node);
  }

  private String holdingSites() {
    return mesh.nodes().stream()
        .filter(node ->
            node.replicas.containsKey(MODEL) && node.replicas.get(MODEL).state() == State.READY)
        .map(node -> node.place.site())
        .sorted()
        .collect(Collectors.joining());
  }

  @Test
  void everyShipGetsItsCopiesAndThenNothingMoves() {
    addNodes("h2 a1 a2 a3 b1 b2 c1 c2");

    assertThat(mesh.step(onEachShip(2, 9))).hasSize(6);

    assertThat(holdingSites()).isEqualTo("aabbcch");
    assertThat(mesh.step(onEachShip(2, 9))).isEmpty();
  }

  @Test
  void aShipThatIsTooSmallHoldsUpNoOther() {
    addNodes("a1 b1 b2 b3");
    List.of("b1", "b2", "b3").forEach(name -> mesh.node(name).has(State.READY));
    mesh.step(onEachShip(2, 2));

    assertThat(holdingSites()).isEqualTo("abbh");
    PlacementPlan.Target target = mesh.plan(onEachShip(2, 2)).targets().get(0);
    assertThat(target.copies()).isEqualTo(3);
    assertThat(target.missing()).isZero();
    mesh.node("a2").memory = 0;
    assertThat(mesh.plan(onEachShip(2, 2)).targets().get(0).missing()).isEqualTo(1);
  }

  @Test
  void theOfficeKeepsItsOwnMinimumBesideTheShips() {
    addNodes("h2 h3 a1 a2");
    PlacementRule rule =
        PlannerFixture.replicas(2, 2, new Quota(SiteQuotaTest::isShip, 1, 1).withPerSite(true));

    mesh.step(rule);

    assertThat(holdingSites()).isEqualTo("ahh");
    assertThat(mesh.step(rule)).isEmpty();
  }

  @Test
  void aCopyOutsideOfTheShipsGoesOnceAShipServes() {
    mesh.node("h1").has(State.READY);
    mesh.node("a1");

    assertThat(mesh.step(onEachShip(1, 1))).containsExactly("LOAD a1 BELOW_MINIMUM");
    assertThat(mesh.step(onEachShip(1, 1))).containsExactly("UNLOAD h1 NOT_ALLOWED");
  }

  @Test
  void twoThousandShipsArePlannedAtOnce() {
    addNodes("h2");
    for (int i = 0; i < 4_000; i++) {
      PlannerFixture.Machine node = mesh.node("s" + i);
      node.place = new Place("", "ship-" + i / 2, "", "", 0);
      node.labels.put("site", node.place.site());
      node.demand.put(MODEL, 1.0);
    }

    assertThat(mesh.step(onEachShip(2, 9))).hasSize(4_000);
    assertThat(mesh.step(onEachShip(2, 9))).isEmpty();
  }

  @Test
  void aShipReportsOnlyToTheOfficeWhileThatLives() {
    addNodes("h2 a1 a2 b1 b2 c1 c2 d1 d2");
    mesh.nodes().forEach(node -> node.dutyRank = isShip(node.labels) ? 2 : 0);
    List<String> owners = new ArrayList<>();
    PlacementAgent agent =
        new PlacementAgent(
            mesh,
            model -> Optional.of(onEachShip(2, 9)),
            call -> owners.add(mesh.node(call.owner()).name),
            new IntentRunner(mesh.node("a1")));

    agent.onRound(0);
    assertThat(owners).isNotEmpty().isSubsetOf("h1", "h2");

    List.of("h1", "h2").forEach(name -> mesh.node(name).status = Member.Status.DEAD);
    owners.clear();
    agent.onRound(1);
    assertThat(owners).isNotEmpty().doesNotContain("h1", "h2");
  }
}
