// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import static io.rhizome.scheduler.placement.PlannerFixture.PROFILE;
import static io.rhizome.scheduler.placement.Replica.State.EVICTED;
import static io.rhizome.scheduler.placement.Replica.State.FAILED;
import static io.rhizome.scheduler.placement.Replica.State.READY;
import static io.rhizome.scheduler.placement.Replica.State.STORED;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.RouteRules;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Plans for a rule that only protects what operators serve. */
final class ProtectionTest {
  private static final PlacementRule RULE = PlannerFixture.replicas(0, 100).protecting();

  private final PlannerFixture mesh = new PlannerFixture();

  private void has(String node, long version, Replica.State state, boolean pinned) {
    mesh.node(node).has(Replica.idle(new VersionKey("m", version), state, pinned, PROFILE));
  }

  private void priceLink(String site, String other) {
    SiteFacts.Link link = new SiteFacts.Link(5, Long.MAX_VALUE, false);
    mesh.sites.put(site, new SiteFacts(0, Double.POSITIVE_INFINITY, Map.of(other, link)));
  }

  @Test
  void keepsOneStandbyAtAnotherSite() {
    has("a1", 1, READY, true);
    mesh.node("a2");
    mesh.node("b1");

    assertThat(mesh.step(RULE)).containsExactly("STORE b1 STANDBY");
    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void keepsTheStandbyAtTheSameSiteIfTheLinkHasAPrice() {
    has("a1", 1, READY, true);
    mesh.node("a2");
    mesh.node("b1");
    priceLink("a", "b");

    assertThat(mesh.step(RULE)).containsExactly("STORE a2 STANDBY");
    assertThat(mesh.step(RULE)).isEmpty();

    mesh.remove("a2");
    assertThat(mesh.step(RULE)).containsExactly("STORE b1 STANDBY");
  }

  @Test
  void movesTheStandbyToASiteThatAppears() {
    has("a1", 1, READY, true);
    has("a2", 1, EVICTED, false);
    mesh.node("b1");

    assertThat(mesh.step(RULE)).containsExactly("STORE b1 STANDBY");
    assertThat(mesh.step(RULE)).containsExactly("UNLOAD a2 SURPLUS");
    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void loadsTheStandbyAndMakesAnotherWhenTheServingNodeIsLost() {
    has("b1", 1, EVICTED, false);
    mesh.node("c1");

    assertThat(mesh.step(RULE)).containsExactly("LOAD b1 BELOW_MINIMUM", "STORE c1 STANDBY");
    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void leavesACopyThatWasEvictedForMemoryOnDisk() {
    has("a1", 1, EVICTED, true);
    has("b1", 1, EVICTED, false);

    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void servesNoVersionThatOperatorsUnloaded() {
    has("a1", 1, STORED, false);
    mesh.node("b1").demand.put(new VersionKey("m", 0), 100.0);

    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void bringsNoCopyBackToANodeThatAnOperatorCleared() {
    has("a1", 1, READY, true);
    has("b1", 1, STORED, true);
    has("c1", 1, FAILED, true);

    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void followsDemandWithTheStandby() {
    has("a1", 1, READY, true);
    has("b1", 1, EVICTED, false);
    mesh.node("b1").demand.put(new VersionKey("m", 0), 10.0);

    assertThat(mesh.step(RULE)).containsExactly("LOAD b1 DEMAND");
    assertThat(mesh.step(RULE)).isEmpty();

    mesh.node("b1").demand.clear();
    assertThat(mesh.step(RULE)).containsExactly("UNLOAD b1 SURPLUS");
    assertThat(mesh.step(RULE)).containsExactly("STORE b1 STANDBY");
  }

  @Test
  void aSecondPushReplacesTheCopiesThatPlacementMade() {
    has("a1", 1, READY, true);
    has("b1", 1, READY, false);
    has("c1", 1, READY, false);
    has("a1", 2, READY, true);

    assertThat(mesh.step(RULE)).containsExactly("LOAD b1 REPLACEMENT", "LOAD c1 REPLACEMENT");
    assertThat(mesh.step(RULE)).containsExactly("UNLOAD b1 SUPERSEDED", "UNLOAD c1 SUPERSEDED");
  }

  @Test
  void aSecondPushLeavesTheCopiesThatOperatorsLoadedInCharge() {
    has("a1", 1, READY, true);
    has("b1", 1, READY, true);
    has("a1", 2, READY, true);

    assertThat(mesh.plan(RULE).targets())
        .extracting(target -> target.key().version())
        .containsExactly(1L);
    assertThat(mesh.plan(RULE).moves()).extracting(Move::action).containsExactly(Move.Action.FETCH);
  }

  @Test
  void goesBackToTheOlderVersionOnceTheNewerIsUnloaded() {
    has("a1", 1, READY, true);
    has("a1", 2, STORED, false);
    mesh.node("b1");

    assertThat(mesh.plan(RULE).moves())
        .extracting(move -> move.action() + " " + move.key().version())
        .containsExactly("STORE 1");
  }

  @Test
  void leavesTheModelsOfANodeThatDoesNotReportAlone() {
    has("a1", 1, READY, true);
    mesh.node("a1").reporting = false;
    mesh.node("b1");

    assertThat(mesh.step(RULE)).isEmpty();
  }

  @Test
  void aNodeForSomeTenantsIsNoStandbyOfOneForAll() {
    has("a1", 1, READY, true);
    mesh.node("a2");
    PlannerFixture.Machine ship = mesh.node("b1");
    ship.place = ship.place.withRights((tenant, model) -> tenant == null ? null : "only bridge");
    PlacementRule rule =
        new PlacementRule(
                RULE.nodes(),
                RULE.quotas(),
                RouteRules.NONE.about(new RouteRules.Subject(null, "m")),
                RULE.device(),
                RULE.versions())
            .protecting();

    assertThat(mesh.step(rule)).containsExactly("STORE a2 STANDBY");
    assertThat(mesh.step(rule)).isEmpty();
  }
}
