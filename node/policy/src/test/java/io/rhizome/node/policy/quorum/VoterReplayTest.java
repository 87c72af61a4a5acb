// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.SELF;
import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyWatcher;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A voter restarts without a majority. Its log has version 8, and its copy only version 7. */
class VoterReplayTest {
  private static final Duration SOON = Duration.ofSeconds(10);
  private static final Duration LONG = Duration.ofMinutes(2);

  @TempDir Path directory;
  private VirtualMember run;

  /** Completes with the version that readers have when the node begins to serve. */
  private CompletableFuture<Long> firstServed;

  @BeforeEach
  void isKilledAfterAWriteAndReplaysSlowly() throws IOException {
    VirtualMember before = new VirtualMember(directory, true);
    before.time.pass(SOON);
    before.voter().voters.addAll(List.of(node(2), node(3)));
    before.voter().commit(version(7));
    before.time.pass(SOON);
    before.voter().commit(version(8));

    run = new VirtualMember(directory, true);
    run.getsItsVote = false;
    run.replaysAtOnce = false;
    firstServed =
        run.member
            .replayed()
            .thenApply(done -> run.member.store().snapshot().version())
            .toCompletableFuture();
    run.time.pass(LONG);
  }

  private static PolicyImage version(long version) {
    return new PolicyImage(new PolicySnapshot(version, new TreeMap<>()), List.of());
  }

  @Test
  void servesOnlyOnceReadersHaveItsLogHoweverLongThatTakes() {
    assertThat(firstServed).isNotDone();

    run.voter().replayed = true;
    run.time.pass(LONG);
    assertThat(firstServed).isNotDone();

    run.voter().ready.complete(null);
    run.time.pass(SOON);
    assertThat(firstServed).isCompletedWithValue(8L);
  }

  @Test
  void servesOnlyOnceASlowWatcherHasItsLog() throws IOException {
    VirtualScheduler copyThread = new VirtualScheduler();
    VirtualMember restarted = new VirtualMember(directory, true, policyThread -> copyThread);
    CompletableFuture<Void> serves = restarted.member.replayed().toCompletableFuture();
    List<Boolean> servedDuringWatcher = new ArrayList<>();
    Runnable slowWatcher =
        () -> {
          restarted.time.pass(SOON);
          servedDuringWatcher.add(serves.isDone());
        };
    var _ = restarted.member.store().watch(7, PolicyWatcher.onChange(slowWatcher));

    restarted.time.pass(SOON);
    copyThread.pass(SOON);

    assertThat(servedDuringWatcher).containsExactly(false);
    assertThat(serves).isCompleted();
  }

  @Test
  void servesItsCopyIfItsVoterStops() {
    run.voter().stopped = true;
    run.time.pass(SOON);

    assertThat(firstServed).isCompletedWithValue(7L);
  }

  @Test
  void doesNotWaitForAPromotion() {
    run.voter().voters.remove(SELF);
    run.voter().replayed = true;
    run.time.pass(SOON);

    assertThat(firstServed).isCompletedWithValue(7L);
  }
}
