// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node follows its own voter, and the other voters only while its own is of no use. */
class OwnVoterTest implements PolicySource, PolicyVerifier {
  private static final Duration SOON = Duration.ofSeconds(2);
  private static final long FALSE_VERSION = 6;

  private final VirtualScheduler time = new VirtualScheduler();
  private final List<String> reports = new ArrayList<>();
  private ImageFile copy;
  private VirtualVoter voter;
  private FollowerPolicyStore store;
  private int openStreams;
  private final List<NodeId> followed = new ArrayList<>();

  /** The version of the other voter, which has a majority. */
  private long elsewhere = 3;

  @BeforeEach
  void followsItsVoterAtVersionFive(@TempDir Path directory) throws IOException {
    copy = PolicyCopyFile.copyIn(StateDirectory.open(directory.resolve("policy")));
    FollowerPolicyStore.saveCopy(copy, List.of(node(2)), version(3));
    store = new FollowerPolicyStore(this, copy, time, time::nanoTime, new Random(1));
    voter = new VirtualVoter(directory, "", node(1), new TreeSet<>(List.of(node(2))));
    var _ = store.follow(node(1), voter);
    time.pass(SOON);
    assertThat(store.status().role())
        .as("while its voter is behind")
        .isEqualTo(PolicyStatus.Role.FOLLOWER);
    assertThat(store.snapshot().version()).isEqualTo(3);
    assertThat(openStreams).isOne();

    commit(5);
    assertThat(store.status().role()).isEqualTo(PolicyStatus.Role.VOTER);
    assertThat(store.snapshot().version()).isEqualTo(5);
    assertThat(openStreams).isZero();
  }

  private static PolicyImage version(long version) {
    return new PolicyImage(new PolicySnapshot(version, new TreeMap<>()), List.of());
  }

  private void commit(long version) {
    voter.commit(version(version));
    time.pass(SOON);
  }

  private void check() {
    store.checkOwnVoter();
    time.pass(SOON);
  }

  @Test
  void followsTheOthersOnlyWhileItsVoterIsStopped() {
    elsewhere = 7;
    voter.stopped = true;
    voter.ageNanos = Long.MAX_VALUE;
    check();
    assertThat(store.snapshot().version()).isEqualTo(7);
    assertThat(store.status().ageNanos()).isLessThan(SOON.toNanos());

    voter.stopped = false;
    check();
    assertThat(openStreams).isZero();
    assertThat(store.snapshot().version()).isEqualTo(7);
  }

  @Test
  void neverFollowsItselfOverTheNetwork() {
    followed.clear();
    for (int stop = 0; stop < 4; stop++) {
      voter.stopped = true;
      check();
      voter.stopped = false;
      check();
    }

    assertThat(followed).hasSize(4).containsOnly(node(2));
  }

  @Test
  void refusesAnExcerptFromItsLog() {
    Resource mark = new Resource(PolicySnapshot.EXCERPT, 8, "{}", "anna", 0);
    voter.commit(
        new PolicyImage(
            new PolicySnapshot(8, new TreeMap<>()).with(PolicySnapshot.EXCERPT, mark), List.of()));
    check();

    assertThat(store.snapshot().version()).isEqualTo(5);
    assertThat(reports).containsExactly("the log of its leader is false: it is only an excerpt");
  }

  @Test
  void watchersGetEachVersionOnceWhileTheSourceChanges() {
    List<Long> seen = new ArrayList<>();
    var _ = store.watch(5, PolicyWatcher.onChange(() -> seen.add(store.snapshot().version())));
    elsewhere = 8;
    voter.stopped = true;
    check();
    voter.stopped = false;
    commit(7);
    commit(8);
    commit(9);

    assertThat(seen).containsExactly(8L, 9L);
  }

  @Test
  void staysWithItsVoterWithoutAMajority() {
    voter.ageNanos = Duration.ofMinutes(1).toNanos();
    check();
    time.pass(Duration.ofMinutes(1));

    assertThat(openStreams).isZero();
    assertThat(store.status().ageNanos()).isEqualTo(voter.ageNanos);
  }

  @Test
  void aFalseStateIsNeitherShownNorSavedAndIsReportedOnce() throws IOException {
    commit(FALSE_VERSION);
    check();

    assertThat(store.snapshot().version()).isEqualTo(5);
    assertThat(FollowerPolicyStore.savedImage(copy).snapshot().version()).isEqualTo(5);
    assertThat(reports).containsExactly("the log of its leader is false: 6 cannot follow 5");
    assertThat(openStreams).isOne();
    assertThat(store.newestValid(store.image(), voter.image()).snapshot().version())
        .as("a recovery begins with")
        .isEqualTo(5);

    commit(9);
    assertThat(store.snapshot().version()).isEqualTo(9);
    assertThat(store.refusesOwnVoter()).isFalse();
    assertThat(openStreams).isZero();
  }

  @Test
  void savesAStateBeforeWatchersSeeIt() {
    List<Long> saved = new ArrayList<>();
    var _ = store.watch(5, PolicyWatcher.onChange(() -> saved.add(savedVersion())));

    commit(8);

    assertThat(saved).containsExactly(8L);
  }

  private long savedVersion() {
    try {
      return FollowerPolicyStore.savedImage(copy).snapshot().version();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void ignoresItsVoterAfterARestartWithAnOlderState() {
    var _ = store.restart(List.of(node(2)), shown -> version(4));
    commit(8);

    assertThat(store.snapshot().version()).isEqualTo(4);
    assertThat(savedVersion()).isEqualTo(4);
    assertThat(store.status().role()).isEqualTo(PolicyStatus.Role.FOLLOWER);
  }

  @Override
  public Runnable follow(NodeId other, long after, Listener listener) {
    openStreams++;
    followed.add(other);
    listener.onVoting(new Voting(List.of(node(1), node(2)), true, 1));
    listener.onImage(version(elsewhere));
    return () -> openStreams--;
  }

  @Override
  public CompletionStage<Long> propose(NodeId other, Proposal proposal) {
    return new CompletableFuture<>();
  }

  @Override
  public PolicyVerifier verifier() {
    return this;
  }

  @Override
  public void checkReceived(PolicyImage held, PolicyImage next) throws PolicyException {
    if (next.snapshot().version() == FALSE_VERSION) {
      throw new PolicyException(
          PolicyException.Code.DENIED,
          FALSE_VERSION + " cannot follow " + held.snapshot().version());
    }
  }

  @Override
  public Optional<Origin> originOf(PolicyImage held, Proposal proposal) {
    return Optional.empty();
  }

  @Override
  public void checkDecision(PolicyImage held, PolicyImage next) {}

  @Override
  public void report(Optional<NodeId> sender, String why) {
    reports.add(why);
  }
}
