// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import static io.rhizome.node.models.decisions.SimulatedMesh.MODEL;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.ExchangeDecisionsRequest;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.models.decisions.Copies.Use;
import io.rhizome.node.models.decisions.NameVersions.Reach;
import io.rhizome.node.models.decisions.SimulatedMesh.Machine;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NameVersionsTest {
  private final SimulatedMesh mesh = new SimulatedMesh("office", "office", "office", "ship");
  private final Machine first = mesh.at(0);
  private final Machine second = mesh.at(1);
  private final Machine third = mesh.at(2);
  private final Machine ship = mesh.at(3);

  private void assertAllUse(long version) {
    mesh.settle();
    assertThat(mesh.used()).containsOnly(version);
  }

  private void pushTwoVersions() {
    first.push(1);
    assertAllUse(1);
    second.push(2);
    assertAllUse(2);
  }

  private void serveOnThreeAndPush() {
    first.push(1);
    second.load(1);
    third.load(1);
    mesh.settle();
    first.push(2);
    assertAllUse(1);
  }

  @Test
  void neitherMoreCopiesOfTheOldVersionNorACrashMoveANameBack() {
    pushTwoVersions();
    third.load(1);
    ship.load(1);
    second.up = false;
    first.start();
    mesh.add("office");
    mesh.add("ship-2");

    assertAllUse(2);
  }

  @Test
  void aPushWaitsForCopiesAndTheLossOfOldOnesDoesNotEndItsWait() {
    serveOnThreeAndPush();
    second.up = false;
    third.up = false;
    assertAllUse(1);

    ship.load(2);
    assertAllUse(2);
    ship.up = false;
    assertAllUse(2);
  }

  @Test
  void unloadsOfTheOldVersionShortenTheWaitOfAPush() {
    serveOnThreeAndPush();
    second.unload(1, Reach.THIS_NODE);
    third.unload(1, Reach.THIS_NODE);
    second.gossip();

    assertAllUse(2);
  }

  @Test
  void theUnloadOfTheLastCopyStepsBackAndALaterLoadDoesNotUndoThat() {
    pushTwoVersions();
    second.unload(2, Reach.THIS_NODE);
    assertAllUse(1);

    second.load(2);
    assertAllUse(1);
    second.push(2);
    assertAllUse(2);
  }

  @Test
  void anAbsentCopyKeepsAVersionInServiceUnlessTheUnloadGoesToAllNodes() {
    pushTwoVersions();
    third.load(2);
    mesh.settle();
    third.up = false;
    mesh.settle();

    second.unload(2, Reach.THIS_NODE);
    assertAllUse(2);
    first.unload(2, Reach.ALL_NODES);
    assertAllUse(1);
    third.start();
    assertAllUse(1);
  }

  @Test
  void aNameWhoseHolderIsAwayIsReportedUntilItStepsBack() {
    pushTwoVersions();
    assertThat(third.versions.withoutHolder(true)).isEmpty();

    second.up = false;
    mesh.settle();
    assertThat(third.versions.withoutHolder(true)).containsExactly(MODEL);
    assertThat(ship.versions.withoutHolder(false)).containsExactly(MODEL);

    third.unload(2, Reach.ALL_NODES);
    assertAllUse(1);
    assertThat(first.versions.withoutHolder(true)).isEmpty();
  }

  @Test
  void aNameWhoseVersionIsLostIsReportedExceptAtALeaf() {
    pushTwoVersions();

    second.remove();
    mesh.settle();

    assertThat(third.versions.withoutHolder(true)).containsExactly(MODEL);
    assertThat(ship.versions.withoutHolder(false)).isEmpty();
  }

  @Test
  void aRemovedNameCanBeginAgainAtVersionOne() {
    pushTwoVersions();
    for (Machine machine : mesh.machines) {
      machine.versions.onUnloading(MODEL, Set.of(0L), Reach.ALL_NODES);
      machine.remove();
    }
    mesh.settle();

    mesh.add("ship-2").push(1);
    third.push(1);
    assertAllUse(1);
  }

  @Test
  void aShipGoesOnWithItsOwnCopyUntilItHasTheNewVersion() {
    ship.push(1);
    assertAllUse(1);
    first.push(2);
    mesh.settle();
    assertThat(mesh.used()).containsExactly(2L, 2L, 2L, 1L);
    assertThat(ship.versions.isSiteBehind(MODEL)).isTrue();

    ship.partition = 1;
    ship.start();
    mesh.settle();
    assertThat(ship.used()).isEqualTo(1);
    ship.push(2);
    assertAllUse(2);
  }

  @Test
  void aNewNodeOfAShipDoesNotSwitchItBeforeItHasTheNewVersion() {
    ship.push(1);
    assertAllUse(1);
    first.push(2);
    mesh.settle();

    Machine newcomer = mesh.add("ship");
    first.register.all().stream()
        .filter(heardFromCore -> !heardFromCore.key().kind().isOfSite())
        .forEach(newcomer.register::merge);
    newcomer.gossip();
    mesh.settle();

    assertThat(mesh.used()).containsExactly(2L, 2L, 2L, 1L, 1L);
  }

  @Test
  void aPushReplacesAWaitingOneWhoseVersionNoNodeHas() {
    serveOnThreeAndPush();
    first.push(3);
    first.remove();
    mesh.settle();

    second.push(2);
    third.load(2);

    assertAllUse(2);
  }

  @Test
  void aSwitchAtOnceWaitsNeitherForCopiesNorForSites() {
    serveOnThreeAndPush();
    ship.load(1);
    first.versions.switchAtOnce(MODEL, 2);

    assertAllUse(2);
  }

  @Test
  void aNodeThatHearsOfASwitchWaitsUntilItSeesTheHolder() {
    first.push(1);
    mesh.settle();
    second.push(2);
    second.exchange(() -> true);
    assertThat(third.versions.decided(MODEL)).isEqualTo(2);
    assertThat(third.used()).isEqualTo(1);

    third.gossip();
    assertThat(third.used()).isEqualTo(2);
  }

  @Test
  void dataWithoutDecisionsKeepsTheVersionThatWasCurrent() {
    first.set(1, Use.ACTIVE);
    second.set(2, Use.ACTIVE);
    third.set(2, Use.ACTIVE);
    third.set(3, Use.ACTIVE);
    third.set(4, Use.STORED);
    assertAllUse(2);

    first.set(4, Use.ACTIVE);
    second.set(4, Use.ACTIVE);
    assertAllUse(2);
    first.load(3);
    assertAllUse(3);
  }

  @Test
  void aRevertOutlastsItsRolloutAndAnAliasFollowsIt() {
    pushTwoVersions();
    assertThat(first.versions.among(MODEL, first.used(), List.of(1L, 2L))).isEqualTo(2);
    first.versions.onVerdict(MODEL, 1, 2, 100, 1);

    assertAllUse(1);
    assertThat(first.versions.among(MODEL, first.used(), List.of(1L, 2L))).isEqualTo(1);
  }

  @Test
  void aRepeatedOrOlderVerdictUndoesNoLaterStepBack() {
    serveOnThreeAndPush();
    first.versions.onVerdict(MODEL, 2, 1, 100, 8);
    assertAllUse(2);
    first.unload(2, Reach.ALL_NODES);
    assertAllUse(1);

    third.start();
    third.versions.onVerdict(MODEL, 2, 1, 100, 8);
    ship.versions.onVerdict(MODEL, 2, 1, 90, 6);
    assertAllUse(1);
  }

  @Test
  void aLaterVerdictCountsEvenIfItsClockOrItsRevisionWentBack() {
    pushTwoVersions();
    first.versions.onVerdict(MODEL, 2, 1, 100, 8);
    first.versions.onVerdict(MODEL, 1, 2, 50, 11);
    assertAllUse(1);

    third.versions.onVerdict(MODEL, 2, 1, 101, 4);
    assertAllUse(2);
  }

  @Test
  void aVerdictWaitsUntilItsWinnerIsPushed() {
    first.push(1);
    second.load(1);
    mesh.settle();
    first.versions.onVerdict(MODEL, 2, 1, 100, 8);
    assertThat(first.versions.decided(MODEL)).isEqualTo(1);

    first.push(2);
    first.versions.onVerdict(MODEL, 2, 1, 100, 8);
    assertAllUse(2);
  }

  private void assertAliasUses(long version) {
    mesh.settle();
    assertThat(mesh.running())
        .extracting(each -> each.versions.among(MODEL, each.used(), List.of(1L, 2L, 9L)))
        .containsOnly(version);
  }

  @Test
  void anAliasBesideTheCurrentVersionFollowsActsAndNoCopies() {
    pushTwoVersions();
    third.push(3);
    assertAliasUses(2);
    second.set(2, Use.STORED);
    assertAliasUses(2);

    second.unload(2, Reach.THIS_NODE);
    assertAliasUses(1);
    second.load(2);
    assertAliasUses(2);

    second.remove();
    assertAliasUses(2);
    assertThat(first.versions.onUnloading(MODEL, Set.of(2L), Reach.ALL_NODES)).isTrue();
    assertAliasUses(1);
  }

  @Test
  void anAliasFromBeforeDecisionsKeepsTheVersionThatWasServed() {
    first.set(1, Use.ACTIVE);
    first.set(2, Use.STORED);
    first.set(3, Use.ACTIVE);

    assertAliasUses(1);
  }

  @Test
  void anUnloadTellsItsSuccessorBeforeItMovesTheName() {
    pushTwoVersions();

    assertThat(second.versions.successor(MODEL, Set.of(2L), Reach.THIS_NODE)).isEqualTo(1);
    assertThat(third.versions.successor(MODEL, Set.of(2L), Reach.ALL_NODES)).isEqualTo(1);
    assertThat(first.versions.successor(MODEL, Set.of(1L), Reach.THIS_NODE)).isZero();
    assertThat(second.versions.successor(MODEL, Set.of(1L, 2L), Reach.PRESENT_NODES)).isZero();
    assertAllUse(2);
  }

  @Test
  void anUnloadOfAllVersionsGivesTheNameToNoneOfThem() {
    pushTwoVersions();

    second.versions.onUnloading(MODEL, Set.of(0L), Reach.ALL_NODES);
    second.unload(2, Reach.THIS_NODE);

    assertAllUse(2);
  }

  @Test
  void unloadsAtTheSameTimeGiveANameNoOtherVectors() {
    pushTwoVersions();
    third.load(2);
    mesh.settle();
    mesh.machines.forEach(each -> each.versions.checkVectorsBy((model, one, other) -> true));

    second.unload(2, Reach.THIS_NODE);
    third.unload(2, Reach.THIS_NODE);
    second.gossip();

    assertAllUse(2);
    assertThat(first.versions.successor(MODEL, Set.of(2L), Reach.ALL_NODES)).isEqualTo(1);
    assertThat(first.versions.withoutHolder(true)).containsExactly(MODEL);
  }

  @Test
  void tellsWhereAnUnloadMovesAnAliasThatLacksTheCurrentVersion() {
    pushTwoVersions();
    third.push(3);
    mesh.settle();
    assertAllUse(3);
    List<Long> listed = List.of(1L, 2L);

    assertThat(first.versions.successor(MODEL, Set.of(2L), Reach.ALL_NODES)).isZero();
    assertThat(first.versions.successorAmong(MODEL, listed, Set.of(2L), Reach.ALL_NODES))
        .isEqualTo(1);
    for (long staying : List.of(0L, 1L, 3L)) {
      assertThat(first.versions.successorAmong(MODEL, listed, Set.of(staying), Reach.ALL_NODES))
          .as("after an unload of version %d", staying)
          .isZero();
    }
  }

  /** The alias lists two versions with other vectors, and the model's own name has a third. */
  private List<Long> aliasOfTwoEmbedders() {
    pushTwoVersions();
    third.push(3);
    mesh.settle();
    List<Long> listed = List.of(1L, 2L);
    first.versions.checkVectorsBy((model, one, other) -> true);
    first.versions.findAliasesBy(model -> Map.of("search", listed));
    return listed;
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "2, 1"})
  void anAliasWithoutAVersionInServiceTakesBackOnlyItsLast(long earlier, long last) {
    List<Long> listed = aliasOfTwoEmbedders();
    first.unload(earlier, Reach.ALL_NODES);
    first.unload(last, Reach.ALL_NODES);
    mesh.settle();

    assertThat(first.versions.onLoaded(MODEL, earlier))
        .contains(new NameVersions.KeptName("search", last, true));
    assertThat(first.versions.among(MODEL, 3, listed)).isEqualTo(last);
    assertThat(first.versions.onLoaded(MODEL, last)).isEmpty();
    assertThat(first.versions.among(MODEL, 3, listed)).isEqualTo(last);
  }

  @Test
  void aReplacedVersionGetsItsAliasBackOnlyWithTheSameVectors() {
    List<Long> listed = aliasOfTwoEmbedders();
    first.unload(2, Reach.ALL_NODES);
    mesh.settle();

    assertThat(first.versions.onLoaded(MODEL, 2)).isPresent();
    first.versions.onPushed(MODEL, 2);
    assertThat(first.versions.among(MODEL, 3, listed)).isEqualTo(1);

    first.versions.checkVectorsBy((model, one, other) -> false);
    assertThat(first.versions.onLoaded(MODEL, 2)).isEmpty();
    assertThat(first.versions.among(MODEL, 3, listed)).isEqualTo(2);
  }

  @Test
  void aLoadGivesAWithdrawnNameNoOtherVectors() {
    pushTwoVersions();
    first.unload(1, Reach.THIS_NODE);
    mesh.settle();
    second.unload(2, Reach.THIS_NODE);
    mesh.settle();
    first.versions.checkVectorsBy((model, one, other) -> true);

    first.set(1, Use.ACTIVE);
    assertThat(first.versions.onLoaded(MODEL, 1))
        .contains(new NameVersions.KeptName(MODEL, 2, false));

    assertAllUse(2);
    assertThat(first.versions.successor(MODEL, Set.of(2L), Reach.ALL_NODES)).isEqualTo(1);
  }

  @Test
  void aBundleSwitchesAtOnceButNeverBack() {
    serveOnThreeAndPush();
    first.versions.switchForward(MODEL, 2);
    assertAllUse(2);

    first.versions.switchForward(MODEL, 1);
    assertAllUse(2);
  }

  @Test
  void aShipHearsNothingOfTheNamesOfOtherShips() {
    pushTwoVersions();
    long before = ship.receivedBytes;
    for (int i = 0; i < 1_200; i++) {
      first.register.decide(Decision.Kind.WEIGHTS, "of-ship-" + i + "/vectors", "w");
    }
    mesh.settle();
    assertThat(ship.receivedBytes).isEqualTo(before);

    ship.start();
    Machine newcomer = mesh.add("office");
    mesh.settle();
    assertThat(ship.register.size()).isLessThan(4);
    assertThat(newcomer.register.all()).isEqualTo(first.register.all());
  }

  @Test
  void aNodeDecidesNothingBeyondItsRights() {
    pushTwoVersions();
    mesh.rights.put(third.id, new NodeRights(NodeRights.Vote.NO, List.of(), List.of("other")));

    send(third, new VersionEntry(9, 1, 1, VersionEntry.Mark.PLAIN, 0));
    assertThat(first.versions.decided(MODEL)).isEqualTo(2);
  }

  @Test
  void anOperatorCanReplaceAnyDecisionOfAStolenNode() {
    pushTwoVersions();
    send(third, new VersionEntry(Long.MAX_VALUE, 1, 1, VersionEntry.Mark.PLAIN, 0));
    send(third, new VersionEntry(Long.MAX_VALUE, Long.MAX_VALUE, 1, VersionEntry.Mark.PLAIN, 0));
    assertAllUse(1);

    second.push(2);
    assertAllUse(2);
  }

  @Test
  void aStolenNodeCannotHoldItsSiteAtAVersion() {
    first.push(1);
    mesh.settle();

    send(
        third,
        new VersionEntry(Long.MAX_VALUE, 1, 1, VersionEntry.Mark.PLAIN, 0)
            .as(Decision.Kind.SITE_VERSION, MODEL));
    second.push(2);

    assertAllUse(2);
  }

  @Test
  void aStolenNodeCannotGiveWeightsAnEraThatNoChoiceHas() {
    Decision.Key key = new Decision.Key(Decision.Kind.WEIGHTS, MODEL + "/ollama");
    Decision chosen = new Decision(key, 0, 3, "chosen");

    send(third, new Decision(key, 1, 1, "forged"));
    first.register.merge(chosen);

    assertThat(first.register.get(key.kind(), key.name())).isEqualTo(chosen);
  }

  @Test
  void aStolenNodeCannotFillTheRegisterWithAspectsOfAHeldName() {
    DecisionRegister register = new DecisionRegister(List.of(), change -> {});
    register.decide(Decision.Kind.WEIGHTS, MODEL + "/ollama", "kept");
    for (int i = 0; i < DecisionRegister.MAX_ENTRIES; i++) {
      register.decide(Decision.Kind.VECTORS, MODEL + "/" + i, "forged");
    }

    register.makeRoom(() -> Set.of(MODEL));
    register.decide(Decision.Kind.VERSION, MODEL + "/1", "forged");

    assertThat(register.all()).extracting(Decision::value).containsExactly("kept");
  }

  private void send(Machine sender, VersionEntry entry) {
    send(sender, entry.as(Decision.Kind.VERSION, MODEL));
  }

  private void send(Machine sender, Decision decision) {
    var _ =
        first.exchange.answer(
            sender.id,
            ExchangeDecisionsRequest.newBuilder().addEntries(decision.toMessage()).build());
  }

  @Test
  void decisionsOutlastARestart(@TempDir Path directory) {
    Decisions before = new Decisions(StateDirectory.open(directory), Runnable::run);
    before.register().decide(Decision.Kind.WEIGHTS, MODEL, "a");
    before.register().decide(Decision.Kind.WEIGHTS, MODEL, "b");
    assertThat(before.saved()).isCompleted();

    assertThat(new Decisions(StateDirectory.open(directory), Runnable::run).register().all())
        .containsExactly(new Decision(new Decision.Key(Decision.Kind.WEIGHTS, MODEL), 0, 2, "b"));
  }
}
