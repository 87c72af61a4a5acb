// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import static io.rhizome.scheduler.placement.PlannerFixture.replicas;
import static io.rhizome.scheduler.placement.Replica.State.READY;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placers.GuardedPlacer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PlacerPlanningTest {
  private final PlannerFixture mesh = new PlannerFixture();
  private final List<String> faults = new ArrayList<>();

  PlacerPlanningTest() {
    mesh.node("a1").has(READY).place = new Place("", "a", "", "eu", 0);
    mesh.node("b1").place = new Place("", "b", "", "eu", 0);
    mesh.node("c1").place = new Place("", "c", "", "us", 0);
  }

  private GuardedPlacer choosing(String... names) {
    return new GuardedPlacer(
        options -> Stream.of(names).map(PlannerFixture::id).toList(), faults::add);
  }

  /** Returns the moves of as many plans as it takes to settle, without their reasons. */
  private List<String> settle(PlacementRule rule) {
    List<String> moves = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      mesh.step(rule).forEach(move -> moves.add(move.substring(0, move.lastIndexOf(' '))));
    }
    assertThat(mesh.step(rule)).isEmpty();
    return moves;
  }

  @Test
  void loadsTheChosenCopiesBeforeItUnloadsAnother() {
    PlacementRule rule = replicas(1, 9).placedBy(choosing("b1", "c1", "b1"));

    assertThat(mesh.plan(rule).deferred()).hasSize(1);
    assertThat(settle(rule)).containsExactly("LOAD b1", "LOAD c1", "UNLOAD a1");
  }

  @Test
  void keepsTheMostImportantChoiceAtTheMaximum() {
    assertThat(settle(replicas(1, 1).placedBy(choosing("c1", "b1", "a1"))))
        .containsExactly("LOAD c1", "UNLOAD a1");
  }

  @Test
  void keepsTheMinimumAndTheLastCopyIfTheRuleWantsNone() {
    assertThat(settle(replicas(0, 9).placedBy(choosing()))).isEmpty();
    assertThat(settle(replicas(2, 9).placedBy(choosing())))
        .singleElement()
        .asString()
        .startsWith("LOAD");
  }

  @Test
  void ignoresAnAnswerThatBreaksResidency() {
    PlacementRule open = replicas(1, 9);
    PlacementRule inEurope =
        new PlacementRule(
            open.nodes(),
            open.quotas(),
            new RouteRules(List.of("eu"), List.of(), 0),
            open.device(),
            open.versions());

    assertThat(settle(inEurope.placedBy(choosing("c1")))).isEmpty();
    assertThat(faults).isNotEmpty().allMatch(fault -> fault.endsWith("is no candidate"));
  }

  @Test
  void reachesTheMinimumIfTheRuleThrowsOrIsMissing() {
    GuardedPlacer broken =
        new GuardedPlacer(
            options -> {
              throw new NoClassDefFoundError("Helper");
            },
            faults::add);

    assertThat(settle(replicas(3, 9).placedBy(broken)))
        .containsExactlyInAnyOrder("LOAD b1", "LOAD c1");
    assertThat(faults.get(0)).startsWith("threw java.lang.NoClassDefFoundError: Helper at ");
    assertThat(settle(replicas(1, 9).placedBy(GuardedPlacer.KEEP))).isEmpty();
  }
}
