// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import static io.rhizome.scheduler.placement.PlannerFixture.MODEL;
import static io.rhizome.scheduler.placement.PlannerFixture.PROFILE;
import static io.rhizome.scheduler.placement.PlannerFixture.atSite;
import static io.rhizome.scheduler.placement.PlannerFixture.replicas;
import static io.rhizome.scheduler.placement.Replica.State.READY;
import static io.rhizome.scheduler.placement.Replica.State.STORED;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PlacementPlannerTest {
  private final PlannerFixture mesh = new PlannerFixture();

  @Test
  void spreadsOverSitesAndThenOverRacks() {
    mesh.node("a1").has(READY);
    mesh.node("a2").has(STORED);
    mesh.node("a3").labels.put("rack", "other");
    mesh.node("b1");
    assertThat(mesh.step(replicas(3, 3)))
        .containsExactly("LOAD b1 BELOW_MINIMUM", "LOAD a3 BELOW_MINIMUM");
    assertThat(mesh.step(replicas(3, 3))).isEmpty();
  }

  @Test
  void spreadsAgainWhenASiteReturnsAndKeepsThePinnedCopy() {
    mesh.node("a1").has(Replica.idle(MODEL, READY, true, PROFILE));
    mesh.node("a2").has(READY);
    mesh.node("b1");
    assertThat(mesh.step(replicas(2, 2))).containsExactly("LOAD b1 SPREAD");
    assertThat(mesh.step(replicas(2, 2))).containsExactly("UNLOAD a2 ABOVE_MAXIMUM");
  }

  @Test
  void loadsACopyAtTheSiteOfAJobAndUnloadsItAfterwards() {
    mesh.node("a1").has(Replica.idle(MODEL, READY, true, PROFILE));
    mesh.node("b1").memory = 199;
    mesh.node("b1").jobs.add(MODEL);
    mesh.node("b2");
    mesh.node("c1");

    assertThat(mesh.step(replicas(1, 1))).as("the maximum binds").isEmpty();
    assertThat(mesh.step(replicas(1, 9))).containsExactly("LOAD b2 DEMAND");
    assertThat(mesh.step(replicas(1, 9))).isEmpty();
    mesh.node("b1").jobs.clear();
    assertThat(mesh.step(replicas(1, 9))).containsExactly("UNLOAD b2 SURPLUS");
  }

  @Test
  void addsACopyAtTheSiteOfAJobThatKeepsItsCopiesBusy() {
    mesh.node("a1").has(new Replica(MODEL, READY, false, PROFILE, 0.1, 4, "")).jobs.add(MODEL);
    mesh.node("a2");
    mesh.node("a3");
    mesh.node("b1");

    assertThat(mesh.step(replicas(1, 9))).singleElement().isIn("LOAD a2 DEMAND", "LOAD a3 DEMAND");
    assertThat(mesh.step(replicas(1, 9))).as("the new copy is idle").isEmpty();
  }

  @Test
  void namesTheHardLimitOfEveryNode() {
    mesh.node("a1").has(READY);
    mesh.node("a2").memory = 199;
    mesh.node("a3").disk = 99;
    mesh.node("a4").engine = "pytorch";
    mesh.node("a5").draining = true;
    mesh.node("a6").reporting = false;
    mesh.node("b1");
    mesh.node("c1");
    mesh.sites.put("b", new SiteFacts(0, 59, Map.of()));
    mesh.sites.put(
        "a",
        new SiteFacts(0, Double.POSITIVE_INFINITY, Map.of("c", new SiteFacts.Link(0, 99, false))));
    PlacementPlan plan = mesh.plan(replicas(2, 2));
    assertThat(plan.moves()).isEmpty();
    assertThat(plan.targets().get(0).obstacles())
        .containsOnlyKeys(
            Obstacle.HAS_COPY,
            Obstacle.MEMORY,
            Obstacle.DISK,
            Obstacle.ENGINE,
            Obstacle.DRAINING,
            Obstacle.NOT_REPORTING,
            Obstacle.POWER,
            Obstacle.LINK_CAP);
  }

  @Test
  void obeysResidencySecurityLevelAndDevice() {
    mesh.node("a1").has(STORED).place = new Place("", "a", "", "us", 4);
    mesh.node("b1").place = new Place("", "b", "", "eu", 1);
    mesh.node("c1").place = new Place("", "c", "", "eu", 2);
    mesh.node("c2").place = mesh.node("c1").place;
    List.of("a1", "b1", "c2").forEach(name -> mesh.node(name).gpu = 1_000);
    PlacementRule rule =
        new PlacementRule(
            labels -> true,
            replicas(4, 4).quotas(),
            new RouteRules(List.of("eu"), List.of(), 2),
            labels -> PlacementRule.DeviceKind.GPU,
            PlacementRule.Versions.CURRENT);
    assertThat(mesh.step(rule)).containsExactly("LOAD c2 BELOW_MINIMUM");
  }

  @Test
  void placesNoModelOfAnUntrustedSigner() {
    mesh.node("a1").has(Replica.idle(MODEL, STORED, false, new ModelProfile("onnx", 1, 1, false)));
    assertThat(mesh.plan(replicas(1, 1)).targets().get(0).obstacles())
        .containsOnlyKeys(Obstacle.SIGNER);
  }

  @Test
  void reservesMemoryForEarlierMoves() {
    mesh.node("a1")
            .has(STORED)
            .has(Replica.idle(new VersionKey("n", 1), STORED, false, PROFILE))
            .memory =
        300;
    assertThat(mesh.step(replicas(1, 1))).hasSize(1);
  }

  @Test
  void prefersFilesOnDiskUnlessPriceOrEnergyOutweighThem() {
    mesh.node("a1").has(STORED);
    mesh.node("b1");
    assertThat(firstChoice()).isEqualTo("a1");
    mesh.sites.put("a", new SiteFacts(2, 1_000, Map.of()));
    assertThat(firstChoice()).isEqualTo("b1");
    mesh.sites.clear();
    mesh.node("a1").place = mesh.node("a1").place.withEnergyWeight(500);
    mesh.node("b1").place = mesh.node("b1").place.withEnergyWeight(50);
    assertThat(firstChoice()).isEqualTo("b1");
  }

  private String firstChoice() {
    return mesh.node(mesh.plan(replicas(1, 1)).moves().get(0).node()).name;
  }

  @Test
  void fetchesFromANodeWhoseLoadFailed() {
    mesh.node("a1").has(new Replica(MODEL, STORED, false, PROFILE, 0, 0, "no CUDA"));
    mesh.node("a2");
    assertThat(firstChoice()).isEqualTo("a2");
  }

  @Test
  void warmsACopyNearDemandBeforeItUnloadsTheOldOne() {
    mesh.node("a1").has(READY);
    mesh.node("b1").demand.put(new VersionKey("m", 0), 10.0);
    assertThat(mesh.step(replicas(1, 1))).containsExactly("LOAD b1 DEMAND");
    mesh.node("b1").has(Replica.State.LOADING);
    assertThat(mesh.step(replicas(1, 1))).isEmpty();
    mesh.node("b1").has(READY);
    assertThat(mesh.step(replicas(1, 1))).containsExactly("UNLOAD a1 ABOVE_MAXIMUM");
  }

  @Test
  void scalesWithLoadAndShrinksWithHysteresis() {
    mesh.node("a1")
        .has(new Replica(MODEL, READY, true, PROFILE, 0.1, 3, ""))
        .demand
        .put(MODEL, 30.0);
    mesh.node("a2");
    assertThat(mesh.step(replicas(1, 9))).containsExactly("LOAD a2 DEMAND");
    mesh.node("a1").demand.put(MODEL, 25.0);
    assertThat(mesh.step(replicas(1, 9))).isEmpty();
    mesh.node("a1").demand.put(MODEL, 15.0);
    assertThat(mesh.step(replicas(1, 9))).containsExactly("UNLOAD a2 SURPLUS");
  }

  /**
   * Returns the first move for an overloaded node, its empty neighbour, and a far node with the
   * files.
   */
  private String firstMoveUnderOverload() {
    mesh.node("a1")
        .has(new Replica(MODEL, READY, true, PROFILE, 0.1, 3, ""))
        .demand
        .put(MODEL, 40.0);
    mesh.node("a2");
    mesh.node("b1").has(STORED);
    return mesh.step(replicas(1, 9)).get(0);
  }

  @Test
  void aShortageIsFirstMetByANodeThatHasTheFiles() {
    assertThat(firstMoveUnderOverload()).isEqualTo("LOAD b1 DEMAND");
    assertThat(mesh.node("a2").replicas).containsKey(MODEL);
  }

  @Test
  void aShortageWaitsForADownloadIfTheFilesAreBehindAPricedLink() {
    mesh.sites.put(
        "a", new SiteFacts(0, 1_000, Map.of("b", new SiteFacts.Link(8, Long.MAX_VALUE, false))));
    assertThat(firstMoveUnderOverload()).isEqualTo("LOAD a2 DEMAND");
  }

  @Test
  void aShortageWaitsForADownloadIfTheFilesAreAtADearerSite() {
    mesh.sites.put("b", new SiteFacts(3, 1_000, Map.of()));
    assertThat(firstMoveUnderOverload()).isEqualTo("LOAD a2 DEMAND");
  }

  @Test
  void keepsAFarCopyWhileItsSpeedSavesTime() {
    mesh.node("a1")
        .has(new Replica(MODEL, READY, true, PROFILE, 0.15, 0.3, ""))
        .demand
        .put(MODEL, 10.0);
    mesh.node("b1").has(new Replica(MODEL, READY, false, PROFILE, 0.015, 0.12, ""));
    assertThat(mesh.step(replicas(1, 9))).isEmpty();
    mesh.node("b1").has(new Replica(MODEL, READY, false, PROFILE, 0.12, 0.96, ""));
    assertThat(mesh.step(replicas(1, 9))).containsExactly("UNLOAD b1 SURPLUS");
  }

  @Test
  void copiesAModelToItsUsersBeforeAnExpectedOutage() {
    mesh.node("a1").has(READY);
    mesh.node("b1").demand.put(MODEL, 0.1);
    assertThat(mesh.step(replicas(1, 2))).isEmpty();
    mesh.sites.put("b", new SiteFacts(0, 1_000, Map.of("a", new SiteFacts.Link(0, 1_000, true))));
    assertThat(mesh.step(replicas(1, 2))).containsExactly("LOAD b1 DEMAND");
  }

  @Test
  void movesACopyToMeetAnOverrideAtTheMaximum() {
    mesh.node("a1").has(READY);
    mesh.node("b1");
    PlacementRule rule = replicas(1, 1, atSite("b", 1, 1));
    assertThat(mesh.step(rule)).containsExactly("LOAD b1 BELOW_MINIMUM");
    assertThat(mesh.step(rule)).containsExactly("UNLOAD a1 ABOVE_MAXIMUM");
  }

  @Test
  void keepsTheLastCopyOnADrainedNodeUntilAnotherIsServed() {
    mesh.node("a1").has(READY).draining = true;
    assertThat(mesh.step(replicas(0, 1))).isEmpty();
    mesh.node("a2");
    assertThat(mesh.step(replicas(0, 1))).containsExactly("STORE a2 BELOW_MINIMUM");
    assertThat(mesh.step(replicas(0, 1))).containsExactly("UNLOAD a1 DRAINING");
  }

  @Test
  void doesNotRelyOnACopyThatAnotherOwnerMayUnload() {
    mesh.node("a1").has(READY);
    mesh.node("a2").has(Replica.idle(MODEL, READY, true, PROFILE)).reporting = false;
    assertThat(mesh.step(replicas(1, 1))).isEmpty();
    assertThat(mesh.step(replicas(1, 2))).isEmpty();
  }

  @Test
  void placesANewVersionOnlyOnceItIsCurrent() {
    Replica next = Replica.idle(new VersionKey("m", 2), READY, true, PROFILE);
    List.of("a1", "a2", "a3").forEach(name -> mesh.node(name).has(READY));
    mesh.node("a1").has(next);
    assertThat(mesh.step(replicas(3, 3))).isEmpty();
    mesh.node("a2").has(next);
    assertThat(mesh.step(replicas(3, 3))).containsExactly("LOAD a3 BELOW_MINIMUM");
    assertThat(mesh.step(replicas(3, 3))).hasSize(3).allMatch(move -> move.endsWith("SUPERSEDED"));
  }

  @Test
  void keepsEnoughOldCopiesForARevertWhileTheNewVersionHasAllTraffic() {
    VersionKey next = new VersionKey("m", 2);
    for (String name : List.of("a1", "a2")) {
      mesh.node(name).has(READY).has(new Replica(next, READY, false, PROFILE, 0.1, 2, ""));
    }
    mesh.node("a3").demand.put(next, 40.0);
    assertThat(mesh.step(replicas(1, 9).under(new PlacementRule.RolloutVersions(1, 2)))).isEmpty();
  }

  @Test
  void retiresAVersionThatTheRolloutDoesNotName() {
    mesh.node("a1").has(READY);
    mesh.node("a2").has(Replica.idle(new VersionKey("m", 2), READY, false, PROFILE));
    mesh.node("a3").has(Replica.idle(new VersionKey("m", 3), READY, false, PROFILE));
    assertThat(mesh.step(replicas(1, 1).under(new PlacementRule.RolloutVersions(2, 3))))
        .containsExactly("UNLOAD a1 SUPERSEDED");
  }

  @Test
  void movesARequestedCachedModelThatNoLongerFitsOnItsNode() {
    mesh.node("a1").has(Replica.State.EVICTED).memory = 199;
    mesh.node("a1").demand.put(MODEL, 0.1);
    assertThat(mesh.step(replicas(0, 1))).isEmpty();
    mesh.node("a2");
    assertThat(mesh.step(replicas(0, 1))).containsExactly("LOAD a2 BELOW_MINIMUM");
    assertThat(mesh.step(replicas(0, 1))).containsExactly("UNLOAD a1 SURPLUS");
  }

  @Test
  void unloadsACopyOutsideItsResidencyZoneEvenIfTheMinimumIsOutOfReach() {
    PlacementRule rule =
        new PlacementRule(
            labels -> true,
            replicas(2, 2).quotas(),
            new RouteRules(List.of("eu"), List.of(), 0),
            labels -> PlacementRule.DeviceKind.ANY,
            PlacementRule.Versions.CURRENT);
    mesh.node("a1").has(READY).place = new Place("", "a", "", "us", 0);
    assertThat(mesh.step(rule)).isEmpty();
    mesh.node("b1").place = new Place("", "b", "", "eu", 0);
    assertThat(mesh.step(rule)).containsExactly("LOAD b1 BELOW_MINIMUM");
    assertThat(mesh.step(rule)).containsExactly("UNLOAD a1 NOT_ALLOWED");
  }

  @Test
  void randomMeshesComeToRestWithoutFallingBelowTheMinimum() {
    for (int seed = 0; seed < 1_000; seed++) {
      Random random = new Random(seed);
      PlannerFixture drawn = new PlannerFixture();
      List<PlannerFixture.Machine> nodes =
          IntStream.range(0, 8).mapToObj(i -> randomNode(drawn, i, random)).toList();
      int min = random.nextInt(4);
      int local = random.nextInt(2);
      PlacementRule rule =
          replicas(
              min,
              Math.max(1, min + random.nextInt(3)),
              atSite("a", local, local + random.nextInt(3)));
      long floor = Math.min(Math.max(1, min), served(nodes));
      for (int step = 0; step < 20 && !drawn.step(rule).isEmpty(); step++) {
        assertThat(served(nodes)).as("seed %d", seed).isGreaterThanOrEqualTo(floor);
      }
      assertThat(drawn.step(rule)).as("seed %d", seed).isEmpty();
    }
  }

  private static PlannerFixture.Machine randomNode(PlannerFixture mesh, int number, Random random) {
    PlannerFixture.Machine node = mesh.node("abcd".charAt(random.nextInt(4)) + "-" + number);
    node.labels.put("rack", "r" + random.nextInt(2));
    node.draining = random.nextInt(8) == 0;
    node.memory = 200L + random.nextInt(2_000);
    node.demand.put(MODEL, random.nextBoolean() ? 0 : Math.pow(10, random.nextDouble(-1, 2)));
    Replica.State state =
        List.of(READY, STORED, STORED, Replica.State.EVICTED).get(random.nextInt(4));
    return node.has(new Replica(MODEL, state, random.nextInt(6) == 0, PROFILE, 0.05, 0, ""));
  }

  private static long served(List<PlannerFixture.Machine> nodes) {
    return nodes.stream().mapToInt(node -> node.measure().copies()).sum();
  }

  @Test
  void spendsNoPowerBudgetWhileANodeOfTheSiteDoesNotReport() {
    mesh.sites.put("a", new SiteFacts(0, 1_000, Map.of()));
    mesh.node("a1").has(STORED);
    mesh.node("a2").reporting = false;
    assertThat(mesh.plan(replicas(1, 1)).targets().get(0).obstacles())
        .containsKey(Obstacle.POWER_UNKNOWN);
  }

  @Test
  void addsACopyThatTheRoutesOfAnAliasAllow() {
    PlacementRule rule =
        replicas(
            1, 9, new Quota(labels -> true, 1, 9, new RouteRules(List.of("eu"), List.of(), 0)));
    mesh.node("a1").has(READY);
    mesh.node("b1");
    assertThat(mesh.plan(rule).targets().get(0).obstacles()).containsOnlyKeys(Obstacle.ROUTE);
    mesh.node("c1").place = new Place("", "c", "", "eu", 0);
    assertThat(mesh.step(rule)).containsExactly("LOAD c1 BELOW_MINIMUM");
  }

  @Test
  void aLargeMeshSpreadsEvenlyWithinTheHardLimits() {
    for (int i = 0; i < 100; i++) {
      mesh.node("a" + i).has(Replica.idle(new VersionKey("m" + i, 1), READY, false, PROFILE));
      mesh.node("b" + i).draining = i >= 50;
    }
    Map<String, Long> loads =
        mesh.plan(replicas(2, 2)).moves().stream()
            .collect(
                Collectors.groupingBy(move -> mesh.node(move.node()).name, Collectors.counting()));
    assertThat(loads).containsOnlyKeys(IntStream.range(0, 50).mapToObj(i -> "b" + i).toList());
    assertThat(loads.values()).containsOnly(2L);
  }

  @Test
  void aLargeMeshPrefersDemandThenAGpuThenFilesOnDisk() {
    IntStream.range(0, 100).forEach(i -> mesh.node("a" + i));
    mesh.node("a7").has(STORED);
    assertThat(firstChoice()).isEqualTo("a7");
    mesh.node("a8").gpu = 1_000;
    assertThat(firstChoice()).isEqualTo("a8");
    mesh.node("b1").demand.put(MODEL, 10.0);
    assertThat(firstChoice()).isEqualTo("b1");
  }
}
