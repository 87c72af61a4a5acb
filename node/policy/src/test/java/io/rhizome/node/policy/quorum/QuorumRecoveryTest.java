// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.SELF;
import static io.rhizome.node.policy.quorum.VirtualMember.epoch;
import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovery from the last survivor of three voters. */
@Tag("slow")
class QuorumRecoveryTest {
  private static final Duration SOON = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final ResourceKey SITE = new ResourceKey("Site", "edge");
  private static final EpochStatement ORDER = epoch(1, 1);
  private static final int MOST_STEPS = 100;

  @TempDir Path directory;
  private Path raft;

  @BeforeEach
  void hasAVoteBesideTwoOthers() throws IOException {
    raft = directory.resolve("policy/raft");
    VirtualMember founding = new VirtualMember(directory, true);
    founding.time.pass(SOON);
    founding.voter().voters.addAll(List.of(node(2), node(3)));
    TreeMap<ResourceKey, Resource> resources = new TreeMap<>();
    resources.put(SITE, new Resource(SITE, 7, "{}", "anna", 0));
    founding.voter().commit(new PolicyImage(new PolicySnapshot(7, resources), List.of()));
    founding.time.pass(Duration.ofSeconds(10));
    assertThat(raft).isDirectory();
  }

  private VirtualMember restart() throws IOException {
    VirtualMember run = new VirtualMember(directory, true);
    run.time.pass(SOON);
    run.opened.forEach(voter -> voter.ageNanos = SOON.toNanos());
    return run;
  }

  private static CompletableFuture<Long> order(VirtualMember run, EpochStatement order) {
    return run.member.recover(order, false, same -> same).toCompletableFuture();
  }

  private void goesOnAlone(VirtualMember run, EpochStatement order) {
    assertThat(run.member.store().status().role()).isEqualTo(Role.LEADER);
    assertThat(run.member.store().status().voters()).containsExactly(SELF);
    assertThat(run.member.store().snapshot().version()).isPositive();
    assertThat(run.member.store().snapshot().version() % 1_000_000).isZero();
    assertThat(run.member.store().snapshot().resources()).containsKey(SITE);
    assertThat(run.member.voterEpoch()).isEqualTo(order.label());
    assertThat(directory.resolve("policy/recovering-" + order.number())).doesNotExist();
  }

  @Test
  void executesARecoveryOrderAndKeepsTheOldLog() throws IOException {
    VirtualMember run = restart();
    CompletableFuture<Long> version = order(run, ORDER);
    run.time.pass(SOON);
    assertThat(version).isCompletedWithValue(1_000_000L);
    goesOnAlone(run, ORDER);
    assertThat(directory.resolve("policy/raft.old/log")).exists();
  }

  @Test
  void recoverySurvivesACrashAtEveryStep() throws IOException {
    atEachStep(
        VirtualScheduler::killAfter,
        (killed, step) -> {
          assertThat(killed.time.isKilled()).isTrue();
          VirtualMember next = restart();
          if (next.epochs.current().isEmpty()) { // The epoch was not declared yet.
            assertThat(next.member.store().status().voters()).contains(SELF);
            assertThat(next.member.store().snapshot().version()).isEqualTo(7);
            assertThat(next.member.voterEpoch()).isEmpty();
            var _ = order(next, ORDER);
            next.time.pass(SOON);
          }
          goesOnAlone(next, ORDER);
          assertThat(directory.resolve("policy/raft.old/log")).exists();
        });
  }

  @Test
  void aFailedStepIsReportedAndTheOrderCanBeRetried() throws IOException {
    atEachStep(
        VirtualScheduler::rejectAfter,
        (run, step) -> {
          run.time.pass(LONG);
          EpochStatement last = ORDER;
          if (run.epochs.current().isEmpty()) {
            run.opened.forEach(voter -> voter.ageNanos = SOON.toNanos());
            CompletableFuture<Long> again = order(run, last);
            run.time.pass(SOON);
            assertThat(again).as("repeated after step " + step).isCompleted();
          }
          goesOnAlone(run, last);
        });
  }

  private interface Check {
    void accept(VirtualMember run, int step) throws IOException;
  }

  /** Carries out the order in a fresh copy of the directory for each step at which it may break. */
  private void atEachStep(BiConsumer<VirtualScheduler, Integer> fault, Check check)
      throws IOException {
    Path before = directory.resolve("before");
    copy(directory.resolve("policy"), before);
    int step = 0;
    while (true) {
      FileTrees.delete(directory.resolve("policy"));
      copy(before, directory.resolve("policy"));
      VirtualMember run = restart();
      fault.accept(run.time, step);
      CompletableFuture<Long> version = order(run, ORDER);
      run.time.pass(Duration.ofMillis(500));
      if (version.isDone() && !version.isCompletedExceptionally()) {
        break;
      }
      check.accept(run, step);
      step++;
      assertThat(step).isLessThan(MOST_STEPS);
    }
    assertThat(step).as("steps of a recovery").isGreaterThan(5);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  @Test
  void theOrderCanBeRetriedAfterADiskFailure() throws IOException {
    Path inTheWay = directory.resolve("policy/recovering-1");
    Files.createDirectories(inTheWay.resolve("full"));
    VirtualMember run = restart();
    CompletableFuture<Long> failed = order(run, ORDER);
    run.time.pass(SOON);
    assertThatThrownBy(failed::join).hasMessageContaining("recovering-1");
    assertThat(run.epochs.current()).isEmpty();

    FileTrees.delete(inTheWay);
    run.time.pass(LONG);
    assertThat(run.member.store().snapshot().version()).isEqualTo(7);
    run.opened.forEach(voter -> voter.ageNanos = SOON.toNanos());
    CompletableFuture<Long> again = order(run, ORDER);
    run.time.pass(SOON);
    assertThat(again).isCompletedWithValue(1_000_000L);
    goesOnAlone(run, ORDER);
  }

  @Test
  void aDamagedImageIsSetAsideAndTheOrderCanBeRetried() throws IOException {
    VirtualMember killed = restart();
    killed.time.killAfter(2); // The order is declared, and nothing else is done.
    var _ = order(killed, ORDER);
    killed.time.pass(SOON);
    assertThat(killed.epochs.current()).contains(ORDER);
    Files.writeString(directory.resolve("policy/recovering-1"), "damaged");
    Files.delete(directory.resolve("policy/.recovering-1.checked"));

    VirtualMember run = restart();
    assertThat(directory.resolve("policy/recovering-1.unread")).exists();
    assertThat(run.member.store().snapshot().version()).isEqualTo(7);
    CompletableFuture<Long> again = order(run, epoch(2, 1));
    run.time.pass(SOON);
    assertThat(again).isCompleted();
    goesOnAlone(run, epoch(2, 1));
  }

  @Test
  void startsWithADamagedEpochFileAndLearnsTheEpochAgain() throws IOException {
    Files.writeString(
        Files.createDirectories(directory.resolve("policy")).resolve("epoch"), "damaged");

    VirtualMember run = restart();

    assertThat(run.epochs.current()).isEmpty();
    assertThat(run.epochs.learnEpoch(epoch(1, 2))).isEqualTo(Epochs.Standing.SAME);
    assertThat(restart().epochs.current()).contains(epoch(1, 2));
  }

  /** The image of epoch 2 must not begin epoch 1 a second time: others vote in that one. */
  @Test
  void anOrderInterruptedBeforeItsEpochIsDeclaredOpensNoVoter() throws IOException {
    VirtualMember first = restart();
    var _ = order(first, ORDER);
    first.time.pass(SOON);
    FileTrees.delete(raft); // The voter was replaced meanwhile.
    VirtualMember killed = restart();
    killed.opened.forEach(voter -> voter.ageNanos = SOON.toNanos());
    killed.time.killAfter(1);
    var ignored = order(killed, epoch(2, 1));
    killed.time.pass(SOON);

    VirtualMember run = new VirtualMember(directory, false);
    run.time.pass(LONG);
    assertThat(run.opened).isEmpty();
  }

  @Test
  void resignsIfAnotherNodeBeginsANewerEpochDuringRecovery() throws IOException {
    VirtualMember run = restart();
    var _ = order(run, ORDER);
    run.time.execute(() -> run.epochs.learnEpoch(epoch(2, 2)));
    run.time.pass(SOON);
    assertThat(run.member.store().status().role()).isEqualTo(Role.FOLLOWER);
    assertThat(run.member.store().status().voters()).containsExactly(node(2));
    assertThat(raft).doesNotExist();
    assertThat(run.voter().closed).isTrue();
  }
}
