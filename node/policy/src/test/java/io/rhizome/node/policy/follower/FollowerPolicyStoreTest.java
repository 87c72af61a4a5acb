// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import static io.rhizome.node.policy.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicySource.Voting;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.quorum.VirtualScheduler;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FollowerPolicyStoreTest {
  private static final NodeId VOTER = node(1);
  private static final NodeId GONE = node(2);
  private static final NodeId RETIRED = node(3);

  private final Random random = new Random(1);
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1);
  private final PolicyStore voter =
      new InMemoryPolicyStore(VOTER, (policy, proposal) -> {}, () -> 5);
  private final Source source = new Source();
  private final Saved saved = new Saved();

  private static NodeId node(int first) {
    byte[] id = new byte[NodeId.BYTES];
    id[0] = (byte) first;
    return NodeId.of(id);
  }

  /** Simulates a voter, an unreachable one, and one that does not know that it lost its vote. */
  private final class Source implements PolicySource {
    final List<Listener> listeners = new CopyOnWriteArrayList<>();
    final AtomicInteger failedStreams = new AtomicInteger();
    Voting first = new Voting(List.of(VOTER), true, 1);

    /** True if the test sends the records. */
    volatile boolean silent;

    @Override
    public Runnable follow(NodeId from, long after, Listener listener) {
      if (from.equals(RETIRED)) {
        listener.onVoting(new Voting(List.of(VOTER, RETIRED), false, 0));
        return () -> {};
      }
      if (!from.equals(VOTER)) {
        failedStreams.incrementAndGet();
        listener.onEnd("nobody is there");
        return () -> {};
      }
      listeners.add(listener);
      listener.onVoting(first);
      if (silent) {
        return () -> {};
      }
      return voter.watch(
          after,
          new PolicyWatcher() {
            @Override
            public void onRecord(PolicyRecord record) {
              listener.onRecord(record);
            }

            @Override
            public void onSnapshot(PolicySnapshot now) {
              listener.onImage(voter.image());
            }
          });
    }

    @Override
    public CompletionStage<Long> propose(NodeId to, Proposal proposal) {
      return to.equals(VOTER)
          ? voter.propose(proposal)
          : CompletableFuture.failedFuture(new ConnectException("nobody is there"));
    }
  }

  private static final class Saved implements ImageFile {
    volatile byte[] bytes = new byte[0];
    volatile boolean full;
    final AtomicInteger refused = new AtomicInteger();

    @Override
    public Optional<byte[]> load() {
      return bytes.length == 0 ? Optional.empty() : Optional.of(bytes);
    }

    @Override
    public void save(byte[] encoded) throws IOException {
      if (full) {
        refused.incrementAndGet();
        throw new IOException("no space left");
      }
      bytes = encoded;
    }
  }

  private FollowerPolicyStore follower() throws IOException {
    return new FollowerPolicyStore(source, saved, thread, System::nanoTime, random);
  }

  private Proposal proposal() {
    return new Proposal(
        ProposalId.random(random),
        "mesh",
        voter.snapshot().version(),
        List.of(Change.put(new ResourceKey("Site", "edge"), "{}", Change.ANY)),
        new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY));
  }

  private void write(int times) {
    for (int i = 0; i < times; i++) {
      voter.propose(proposal()).toCompletableFuture().join();
    }
  }

  @AfterEach
  void stop() {
    thread.shutdownNow();
  }

  @Test
  void deliversEveryVersionOnceAndInOrderAcrossAReconnect() throws IOException {
    FollowerPolicyStore follower = follower();
    List<Long> seen = new CopyOnWriteArrayList<>();
    follower.watch(
        0,
        new PolicyWatcher() {
          @Override
          public void onRecord(PolicyRecord record) {
            seen.add(record.version());
          }

          @Override
          public void onSnapshot(PolicySnapshot now) {
            seen.add(-now.version());
          }
        });
    write(3);
    follower.onVoters(List.of(GONE, VOTER));
    await().until(() -> follower.snapshot().version() == 3);
    source.listeners.get(0).onEnd("cut off");
    write(4);
    await().until(() -> follower.snapshot().version() == 7);
    settle();

    assertThat(seen).containsExactlyElementsOf(LongStream.rangeClosed(1, 7).boxed().toList());
    assertThat(follower.image()).isEqualTo(voter.image());
  }

  @Test
  void leavesAVoterThatHasLostItsMajority() throws IOException {
    write(2);
    AtomicLong nanos = new AtomicLong();
    FollowerPolicyStore follower =
        new FollowerPolicyStore(source, saved, thread, nanos::get, random);
    follower.onVoters(List.of(RETIRED));
    await()
        .until(() -> {
          nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
          return follower.snapshot().version() == 2;
        });
    assertThat(follower.status().voters()).containsExactly(VOTER);
  }

  @Test
  void asksAnUnreachableVoterOnlyEveryFewSeconds() throws IOException {
    VirtualScheduler virtual = new VirtualScheduler();
    new FollowerPolicyStore(source, saved, virtual, virtual::nanoTime, random)
        .onVoters(List.of(GONE));

    virtual.pass(Duration.ofMinutes(1));

    assertThat(source.failedStreams.get()).isBetween(12, 31);
  }

  @Test
  void installsASnapshotIfTheLogWasCompacted() throws IOException {
    write(PolicyLimits.MAX_RECORDS + 5);
    FollowerPolicyStore follower = follower();
    follower.onVoters(List.of(VOTER));
    await().until(() -> follower.image().equals(voter.image()));
  }

  @Test
  void startsFromItsSavedCopyWithoutAVoter() throws IOException {
    write(2);
    FollowerPolicyStore first = follower();
    first.onVoters(List.of(VOTER));
    await().until(() -> saved.bytes.length > 0 && first.snapshot().version() == 2);
    first.close();
    await().until(() -> PolicyCodec.followerCopy(saved.bytes).image().snapshot().version() == 2);
    FollowerPolicyStore second = follower();
    assertThat(second.image()).isEqualTo(voter.image());
    assertThat(second.status().voters()).containsExactly(VOTER);
  }

  @Test
  void savesADeletionBeforeItShowsIt() throws IOException {
    write(1);
    // The clock stands still, so the periodic save runs only once.
    FollowerPolicyStore follower = new FollowerPolicyStore(source, saved, thread, () -> 0, random);
    follower.onVoters(List.of(VOTER));
    await().until(() -> saved.bytes.length > 0 && follower.snapshot().version() == 1);
    Proposal put = proposal();
    List<Change> deletion = List.of(Change.delete(put.changes().get(0).key(), 1));
    voter
        .propose(new Proposal(put.id(), put.mesh(), 1, deletion, put.proof()))
        .toCompletableFuture()
        .join();
    await().until(() -> follower.snapshot().version() == 2);
    assertThat(PolicyCodec.followerCopy(saved.bytes).image().snapshot().version()).isEqualTo(2);
  }

  @Test
  void savesAheadOfItsPeriodIfAsked() throws IOException {
    write(1);
    FollowerPolicyStore follower = new FollowerPolicyStore(source, saved, thread, () -> 0, random);
    follower.onVoters(List.of(VOTER));
    await().until(() -> saved.bytes.length > 0 && follower.snapshot().version() == 1);
    write(1);
    await().until(() -> follower.snapshot().version() == 2);

    assertThat(follower.saveNow().join()).isTrue();

    assertThat(PolicyCodec.followerCopy(saved.bytes).image().snapshot().version()).isEqualTo(2);
  }

  @Test
  void stopsFollowingIfClosedDuringBackoff() throws IOException {
    FollowerPolicyStore follower = follower();
    follower.onVoters(List.of(GONE));
    await().until(() -> !follower.status().voters().isEmpty());
    follower.close();
    await().alias("no tick to come").until(() -> thread.getQueue().isEmpty());
    follower.onNewVoters(List.of(VOTER));
    await().until(() -> follower.status().voters().equals(List.of(VOTER)));
    assertThat(source.listeners).isEmpty();
  }

  @Test
  void writesThroughAnyReachableVoter() throws IOException {
    FollowerPolicyStore follower = follower();
    follower.onVoters(List.of(GONE, VOTER));
    await().until(() -> !follower.status().voters().isEmpty());
    assertThat(follower.propose(proposal()).toCompletableFuture().join()).isEqualTo(1L);
  }

  @Test
  void aFailedWriteNamesTheUnreachableVoters() throws IOException {
    FollowerPolicyStore follower = follower();
    List<NodeId> nobody = new ArrayList<>(List.of(GONE));
    follower.onVoters(nobody);
    await().until(() -> !follower.status().voters().isEmpty());
    assertThatThrownBy(() -> follower.propose(proposal()).toCompletableFuture().join())
        .hasMessageContaining(GONE.shortName() + ": nobody is there")
        .cause()
        .isInstanceOfSatisfying(
            PolicyException.class,
            e -> assertThat(e.code()).isEqualTo(PolicyException.Code.NO_QUORUM));
  }

  @Test
  void reconnectsIfTheVoterSkipsAVersion() throws IOException {
    FollowerPolicyStore follower = follower();
    follower.onVoters(List.of(VOTER));
    write(1);
    await().until(() -> follower.snapshot().version() == 1);
    source
        .listeners
        .get(0)
        .onRecord(new PolicyRecord(9, new ProposalId(1, 1), "x", 1, proposal().changes()));
    await().until(() -> source.listeners.size() >= 2);
    assertThat(follower.snapshot().version()).isEqualTo(1);
  }

  /** The connection of a voter that lost its power looks open for a while. */
  @Test
  void policyAgesWhileTheVoterIsSilent() throws IOException {
    source.first = newest(0, 0);
    AtomicLong nanos = new AtomicLong();
    FollowerPolicyStore follower =
        new FollowerPolicyStore(source, saved, thread, nanos::get, random);
    follower.onVoters(List.of(VOTER));
    await().until(() -> !source.listeners.isEmpty());
    PolicySource.Listener stream = source.listeners.get(0);
    long second = TimeUnit.SECONDS.toNanos(1);

    await().until(() -> follower.status().ageNanos() == 0);
    nanos.addAndGet(30 * second);
    assertThat(follower.status().ageNanos()).isEqualTo(30 * second);

    stream.onVoting(newest(1, 0));
    write(1);
    await().until(() -> follower.status().ageNanos() == 0);
    assertThat(follower.snapshot().version()).isEqualTo(1);
  }

  private static Voting newest(long version, long ageNanos) {
    return new Voting(List.of(VOTER), true, 1, new PolicySource.Newest(version, ageNanos));
  }

  @Test
  void savesItsCopyOnceAFullDiskHasRoomAgain() throws IOException {
    saved.full = true;
    FollowerPolicyStore follower = follower();
    follower.onVoters(List.of(VOTER));
    write(2);
    await().until(() -> saved.refused.get() > 0 && follower.snapshot().version() == 2);
    int before = saved.refused.get();
    await().until(() -> saved.refused.get() > before);

    saved.full = false;

    await()
        .until(() ->
            saved.bytes.length > 0
                && PolicyCodec.followerCopy(saved.bytes).image().snapshot().version() == 2);
  }

  /** Starts a follower whose voter has announced its version, and sends nothing by itself. */
  private FollowerPolicyStore followerOnAThinLink(AtomicLong nanos) throws IOException {
    source.silent = true;
    source.listeners.clear();
    FollowerPolicyStore follower =
        new FollowerPolicyStore(source, saved, thread, nanos::get, random);
    follower.onVoters(List.of(VOTER));
    await().until(() -> !source.listeners.isEmpty());
    settle();
    return follower;
  }

  private void send(int from, int to) {
    voter.image().records().subList(from - 1, to).forEach(source.listeners.get(0)::onRecord);
    settle();
  }

  /** Waits until the store's thread has run all that is due. */
  private void settle() {
    CompletableFuture.runAsync(() -> {}, thread).join();
  }

  @Test
  void neitherShowsNorSavesAPartOfItsFirstDownload() throws IOException {
    write(5);
    source.first = newest(5, 0);
    FollowerPolicyStore first = followerOnAThinLink(new AtomicLong());
    send(1, 3);
    assertThat(first.image()).isEqualTo(PolicyImage.EMPTY);
    first.close();
    settle();

    FollowerPolicyStore restarted = followerOnAThinLink(new AtomicLong());
    assertThat(restarted.image()).isEqualTo(PolicyImage.EMPTY);
    send(1, 5);
    assertThat(restarted.image()).isEqualTo(voter.image());
  }

  @Test
  void keepsItsCopyUntilItHasCaughtUpAfterAnAbsence() throws IOException {
    write(1);
    FollowerPolicyStore.saveCopy(saved, List.of(VOTER), voter.image());
    write(6);
    source.first = newest(5, 0);
    FollowerPolicyStore follower = followerOnAThinLink(new AtomicLong());
    send(2, 4);
    assertThat(follower.snapshot().version()).isEqualTo(1);

    source.listeners.get(0).onVoting(newest(7, 0));
    send(5, 6);
    assertThat(follower.snapshot().version()).isEqualTo(5);
    send(7, 7);
    assertThat(follower.snapshot().version()).isEqualTo(7);
  }

  @Test
  void takesNoFirstPolicyFromAVoterWithoutAMajority() throws IOException {
    write(2);
    source.first = new Voting(List.of(VOTER), false, 0, new PolicySource.Newest(2, 1L << 40));
    FollowerPolicyStore follower = followerOnAThinLink(new AtomicLong());
    send(1, 2);
    assertThat(follower.image()).isEqualTo(PolicyImage.EMPTY);

    source.listeners.get(0).onVoting(newest(2, 0));
    settle();
    assertThat(follower.image()).isEqualTo(voter.image());
  }

  @Test
  void savesItsOwnWriteBeforeItShowsIt() throws IOException {
    source.first = newest(0, 0);
    FollowerPolicyStore follower = followerOnAThinLink(new AtomicLong());
    follower.propose(proposal()).toCompletableFuture().join();
    send(1, 1);
    assertThat(PolicyCodec.followerCopy(saved.bytes).image()).isEqualTo(voter.image());
  }

  @Test
  void leavesAVoterThatIsSilentAboutItsOwnWrite() throws IOException {
    source.first = new Voting(List.of(VOTER, GONE), true, 1);
    AtomicLong nanos = new AtomicLong();
    FollowerPolicyStore follower = followerOnAThinLink(nanos);
    follower.propose(proposal()).toCompletableFuture().join();
    source.silent = false;
    await()
        .until(() -> {
          nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
          return follower.snapshot().version() == 1;
        });
  }
}
