// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import static io.rhizome.scheduler.rollout.RolloutProgress.Phase.COMPLETED;
import static io.rhizome.scheduler.rollout.RolloutProgress.Phase.REVERTED;
import static io.rhizome.scheduler.rollout.RolloutProgress.Phase.RUNNING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rhizome.scheduler.rollout.RolloutMesh.Machine;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;

/** The number of a repetition is its seed. */
@Tag("slow")
final class RolloutTest {
  private static final int SEEDS = 5;

  private RolloutMesh mesh;
  private Machine first;

  @BeforeEach
  void createMesh(RepetitionInfo repetition) {
    mesh = new RolloutMesh(repetition.getCurrentRepetition(), 3);
    first = mesh.machines.get(0);
  }

  @RepeatedTest(SEEDS)
  void completesAGoodVersionWaveByWave() {
    mesh.run(20);
    assertThat(mesh.at("a")).allMatch(node -> node.canaryRequests > 0);
    assertThat(mesh.at("bc")).allMatch(node -> node.canaryRequests == 0 && node.operations == 0);
    assertThat(mesh.at("bc")).as("fetched ahead").allMatch(node -> node.stored.contains(2L));
    mesh.run(20);
    assertThat(mesh.at("c")).allMatch(node -> node.canaryRequests == 0);
    mesh.settle("abc", COMPLETED, 2);
  }

  @RepeatedTest(SEEDS)
  void aPromotedSiteStaysOnTheNewVersionWhenItsCopiesAreLost() {
    mesh.settle("abc", COMPLETED, 2);
    RolloutView.Host host = new RolloutView.Host(first.id, "a", "a", Set.of(1L), Set.of(1L));
    RolloutView view = new RolloutView(host, List.of(host), 9, Set.of(1L));

    var _ =
        first.rollout.onRound(
            Long.MAX_VALUE / 2, view, VersionSample.EMPTY, VersionSample.EMPTY, Agreement.EMPTY);

    assertThat(first.rollout.split().pick(Set.of(1L), mesh.random)).isEqualTo(2);
  }

  @RepeatedTest(SEEDS)
  void revertsAFailingVersionInTheFirstWaveAndRemembersIt() {
    mesh.machines.forEach(node -> node.canaryErrorRate = 0.2);
    mesh.settle("abc", REVERTED, 1);
    mesh.machines.forEach(Machine::restart);
    mesh.run(30);
    assertThat(first.disk.reason()).startsWith("wave 1 failed: the new version failed");
    assertThat(first.served).containsExactly(1L);
    assertThat(mesh.at("bc")).allMatch(node -> node.canaryRequests == 0);
  }

  @RepeatedTest(SEEDS)
  void revertsEarlierWavesIfALaterSiteIsSlow() {
    mesh.at("b").forEach(node -> node.canaryMillis = 60);
    mesh.settle("abc", REVERTED, 1);
    assertThat(first.disk.reason()).startsWith("wave 2 failed").contains("latency");
  }

  @RepeatedTest(SEEDS)
  void waitsWhileAFallbackToTheCpuSlowsTheNewVersion() {
    first.canaryOnCpu = true;
    mesh.at("a").forEach(node -> node.canaryMillis = 400);
    mesh.at("a").forEach(node -> node.errorsAreTimeouts = true);
    mesh.at("a").forEach(node -> node.canaryErrorRate = 0.2);
    mesh.run(200);
    assertThat(mesh.machines)
        .allMatch(node -> node.disk.phase() == RUNNING && node.disk.wave() == 0)
        .allMatch(node -> node.rollout.waitingFor().contains("fell back to the CPU on a"));

    first.canaryOnCpu = false;
    mesh.run(20);
    mesh.at("a").forEach(node -> node.canaryMillis = 20);
    mesh.at("a").forEach(node -> node.canaryErrorRate = 0);
    mesh.settle("abc", COMPLETED, 2);
  }

  @RepeatedTest(SEEDS)
  void revertsAVersionThatFailsRequestsOnTheCpu() {
    first.canaryOnCpu = true;
    mesh.at("a").forEach(node -> node.canaryErrorRate = 0.2);
    mesh.settle("abc", REVERTED, 1);
  }

  @RepeatedTest(SEEDS)
  void passesAVersionThatIsFastEnoughOnTheCpu() {
    mesh.machines.forEach(node -> node.canaryOnCpu = true);
    mesh.settle("abc", COMPLETED, 2);
  }

  @RepeatedTest(SEEDS)
  void revertsAVersionThatStaysSlowOnTheGpu() {
    first.canaryOnCpu = true;
    mesh.at("a").forEach(node -> node.canaryMillis = 60);
    mesh.run(30);
    first.canaryOnCpu = false;
    mesh.settle("abc", REVERTED, 1);
  }

  @RepeatedTest(SEEDS)
  void revertsAVersionThatAnswersDifferentlyOnTheCpu() {
    for (Machine node : mesh.machines) {
      node.canaryOnCpu = true;
      node.comparedShare = 0.5;
      node.disagreement = 0.5;
    }
    mesh.settle("abc", REVERTED, 1);
  }

  @RepeatedTest(SEEDS)
  void aSiteThatWasCutOffDecidesNothingAndCatchesUp() {
    mesh.at("b")
        .forEach(node -> {
          node.partition = 1;
          node.stored.add(2L);
        });
    mesh.settle("ac", COMPLETED, 2);
    assertThat(mesh.at("b")).allMatch(node -> node.disk.equals(RolloutProgress.START));
    mesh.at("b").forEach(node -> node.partition = 0);
    mesh.settle("abc", COMPLETED, 2);
  }

  @RepeatedTest(SEEDS)
  void aFailureBehindAPartitionOverridesCompletion() {
    mesh.at("a")
        .forEach(node -> {
          node.partition = 1;
          node.canaryErrorRate = 1;
          node.stored.add(2L);
        });
    mesh.settle("bc", COMPLETED, 2);
    mesh.at("a").forEach(node -> node.partition = 0);
    mesh.settle("abc", REVERTED, 1);
  }

  @RepeatedTest(SEEDS)
  void holdsIfTheHoldersOfAWaveDie() {
    first.served.clear();
    mesh.run(4);
    mesh.at("a").forEach(node -> node.alive = node == first);
    mesh.run(200);
    assertThat(mesh.at("bc")).allMatch(node -> node.operations == 0);
    assertThat(first.rollout.waitingFor()).contains("site a lost its copies");
  }

  @RepeatedTest(SEEDS)
  void neverPromotesWithoutRequests() {
    mesh.machines.forEach(node -> node.requestsPerRound = 0);
    mesh.run(350);
    assertThat(mesh.machines)
        .allMatch(node -> node.disk.phase() == RUNNING && node.rollout.split().isTrial());
    first.requestsPerRound = 20;
    mesh.settle("abc", COMPLETED, 2);
  }

  @RepeatedTest(SEEDS)
  void aSiteWithoutReplicasSendsCanaryRequestsToOtherSites() {
    mesh.at("a").forEach(node -> node.served.clear());
    mesh.run(20);
    assertThat(first.canaryRequests).isPositive();
    mesh.settle("bc", COMPLETED, 2);
    assertThat(first.served).isEmpty();
  }

  @RepeatedTest(SEEDS)
  void nodesThatCannotTakePartKeepTheOldVersion() {
    first.full = true;
    mesh.at("b").get(0).lastRelease = true;
    mesh.settle("c", COMPLETED, 2);
    assertThat(first.served).containsExactly(1L);
    assertThat(first.operations).isBetween(2, 10);
    first.full = false;
    mesh.settle("a", COMPLETED, 2);
  }

  @RepeatedTest(20)
  void revertsInTheFirstWaveIfAFifthOfTheLabelsDiffer() {
    mesh.machines.forEach(node -> {
      node.comparedShare = 0.2;
      node.disagreement = 0.2;
    });
    mesh.settle("abc", REVERTED, 1);
    assertThat(first.disk.reason()).startsWith("wave 1 failed: the answers differ in");
    assertThat(mesh.at("bc")).allMatch(node -> node.canaryRequests == 0);
  }

  @RepeatedTest(20)
  void completesAVersionWithTheSameAnswers() {
    mesh.machines.forEach(node -> node.comparedShare = 0.2);
    mesh.settle("abc", COMPLETED, 2);
    assertThat(first.disk.outcomes().values())
        .hasSize(3)
        .allMatch(outcome -> outcome.contains("passed") && outcome.contains("differ in 0.0%"));
  }

  @RepeatedTest(SEEDS)
  void replacesAVersionThatFailsEveryRequest() {
    mesh.machines.forEach(node -> node.baselineErrorRate = 1);
    mesh.settle("abc", COMPLETED, 2);
    assertThat(first.disk.passed()).isEqualTo(2);
    assertThat(first.disk.reason()).startsWith("wave 3 passed");
  }

  @RepeatedTest(SEEDS)
  void eachWaveWaitsForItsApproval() {
    mesh.approve(1);
    mesh.run(300);
    assertThat(first.rollout.waitingFor()).isEqualTo("wave 2 needs an operator's approval");
    assertThat(first.rollout.split().percent()).isEqualTo(100);
    assertThat(mesh.at("bc")).allMatch(node -> node.canaryRequests == 0 && node.operations == 0);
    mesh.approve(2);
    mesh.run(300);
    assertThat(mesh.at("b")).allMatch(node -> node.rollout.split().percent() == 100);
    assertThat(mesh.at("c")).allMatch(node -> node.canaryRequests == 0);
    mesh.approve(3);
    mesh.settle("abc", COMPLETED, 2);
  }

  @RepeatedTest(SEEDS)
  void aSkippedWaveCanStillFailWhileTheNextAwaitsApproval() {
    mesh.approve(1);
    mesh.at("a").forEach(node -> node.requestsPerRound = 0);
    mesh.run(300);
    assertThat(first.disk.wasSkipped(0)).isTrue();
    assertThat(mesh.at("bc")).allMatch(node -> node.canaryRequests == 0);
    first.requestsPerRound = 20;
    first.canaryErrorRate = 1;
    mesh.settle("abc", REVERTED, 1);
    assertThat(first.disk.outcomes().get(0)).startsWith("wave 1 failed");
  }

  @RepeatedTest(1)
  void revertsAVersionThatDoesNotLoad() {
    first.rollout.onUnloadable("unknown operator");
    mesh.settle("abc", REVERTED, 1);
  }

  @RepeatedTest(1)
  void rejectsASummaryOfAnotherPlan() {
    RolloutProgress other = new RolloutProgress(RUNNING, 0, 3, "", new TreeSet<>());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> first.rollout.onSummary(new Rollout.Summary(other, new TreeMap<>())));
  }

  @RepeatedTest(1)
  void poolsABoundedNumberOfSmallSamples() {
    mesh = new RolloutMesh(1, Rollout.MAX_SAMPLES + 2);
    mesh.machines.forEach(node -> {
      node.requestsPerRound = 1;
      node.canaryErrorRate = 0.2;
    });
    mesh.settle("abc", REVERTED, 1);
  }

  @RepeatedTest(40)
  void reachesTheRightVerdictThroughCrashesAndPartitions(RepetitionInfo repetition) {
    boolean good = repetition.getCurrentRepetition() % 2 == 0;
    mesh.machines.forEach(node -> node.canaryErrorRate = good ? 0 : 0.3);
    for (int fault = 0; fault < 30; fault++) {
      Machine victim = mesh.machines.get(mesh.random.nextInt(mesh.machines.size()));
      switch (mesh.random.nextInt(4)) {
        case 0 -> victim.alive = false;
        case 1 -> victim.restart();
        case 2 -> victim.partition = mesh.random.nextInt(3);
        default -> mesh.at(victim.site).forEach(node -> node.partition = victim.partition);
      }
      mesh.run(mesh.random.nextInt(10));
      assertThat(mesh.machines).allMatch(node -> good || node.disk.passed() == 0);
    }
    mesh.machines.forEach(node -> {
      node.partition = 0;
      node.restart();
    });
    mesh.settle("abc", good ? COMPLETED : REVERTED, good ? 2 : 1);
  }

  @RepeatedTest(SEEDS)
  void aFleetPassesWithoutAnAbsentShipWhichFollowsLaterAndShipsCallOnlyTheOffice() {
    mesh.useFleet(List.of(List.of("a", "b"), List.of()));
    mesh.at("b").forEach(machine -> machine.alive = false);

    mesh.settle("ac", Phase.COMPLETED, 2);
    mesh.at("b").forEach(RolloutMesh.Machine::restart);
    mesh.settle("abc", Phase.COMPLETED, 2);

    assertThat(mesh.calls).containsExactly("aa", "ac", "bb", "bc", "cc");
    assertThat(mesh.machines).allMatch(machine -> machine.disk.wasSkipped(1));
  }
}
