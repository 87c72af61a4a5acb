// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.CatchUp;
import io.rhizome.node.policy.FollowerCopy;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.time.LastConfirmed;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The policy that a node acts on. Streams changes from one voter at a time, and accepts them from
 * voters or by {@link #adopt}, and only if they pass {@link VerifiedMachine}. Saves a copy, so that
 * the node can start while no voter is reachable. Drives {@link FollowerState}. That state and the
 * copy are confined to {@code thread}.
 *
 * <p>A node that votes follows its {@link OwnVoter}, with or without a majority, and takes its role
 * from it. While that voter is behind, has stopped or has a false log, the store follows the
 * others.
 *
 * <p>Voters send history record by record. The store neither shows nor saves the states that it
 * passes on the way to the version that its voter announced; see {@link CatchUp}. A store without a
 * copy believes only a voter that is in contact with a majority.
 *
 * <p>The voter may send an {@linkplain PolicySnapshot#isExcerpt excerpt}. The store then appends
 * changes to its copy, and gets the rest from {@link FullPolicyFetcher} if a reader asks for it.
 * Versions that are {@linkplain PolicyRecord#blank blank} cause no write.
 */
public final class FollowerPolicyStore implements PolicyStore {
  private static final Logger log = LoggerFactory.getLogger(FollowerPolicyStore.class);

  /** The time between ticks. A store that is current and saved has none. */
  private static final long TICK_MILLIS = 100;

  private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The silence after which a voter counts as stalled if it owes a committed version. */
  private static final Duration STALLED = Duration.ofSeconds(2);

  /** The time after which a voter with a majority must have reached this node's version. */
  private static final long AHEAD_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final PolicySource source;

  /**
   * Null for the store of a {@link FullPolicyFetcher}, which follows the whole policy in memory.
   */
  private final @Nullable ImageFile file;

  private final FullPolicyFetcher withheld;
  private final ScheduledExecutorService thread;
  private final LongSupplier nanoTime;
  private final VerifiedMachine machine;
  private final PolicyFeed feed;
  private final FollowerState following;

  private volatile List<NodeId> voters;
  private final LastConfirmed confirmed = new LastConfirmed();
  private volatile long expectedAgeNanos;
  private final CatchUp catchUp = new CatchUp();

  /** The newest version that a voter announced; empty until one was believed. */
  private OptionalLong announced = OptionalLong.empty();

  /** The newest version that was committed through this store. */
  private long written;

  private boolean current;
  private boolean currentUntilNotified;
  private FollowerCopy saved;
  private boolean saveFailed;

  /** True from a whole image until it is saved. Its records do not lead to it from the copy. */
  private boolean tookImage;

  private long savedAtNanos;
  private @Nullable Runnable cancelStream;
  private @Nullable Stream stream;
  private volatile @Nullable OwnVoter own;
  private Runnable stopOwn = () -> {};

  /** True while the own voter takes the place of a stream. */
  private volatile boolean followsOwn;

  private boolean ticking = true;
  private boolean closed;

  /**
   * Loads the copy and starts following.
   *
   * @param thread a single thread, which the caller stops after {@link #close}
   * @param nanoTime a clock that includes system sleep, such as {@code ElapsedTime}
   */
  public FollowerPolicyStore(
      PolicySource source,
      ImageFile file,
      ScheduledExecutorService thread,
      LongSupplier nanoTime,
      RandomGenerator random)
      throws IOException {
    this(source, file, load(file), thread, nanoTime, random);
  }

  private FollowerPolicyStore(
      PolicySource source,
      @Nullable ImageFile file,
      FollowerCopy first,
      ScheduledExecutorService thread,
      LongSupplier nanoTime,
      RandomGenerator random) {
    this.source = source;
    this.withheld =
        new FullPolicyFetcher(
            source,
            known ->
                new FollowerPolicyStore(
                    source,
                    null,
                    new FollowerCopy(known, PolicyImage.EMPTY),
                    thread,
                    nanoTime,
                    random),
            thread);
    this.file = file;
    this.thread = thread;
    this.nanoTime = nanoTime;
    this.saved = first;
    this.savedAtNanos = nanoTime.getAsLong() - SAVE_NANOS;
    this.machine = new VerifiedMachine(source.verifier(), saved.image());
    this.confirmed.onVersion(machine.version());
    this.feed = new PolicyFeed(saved.image());
    this.following = new FollowerState(random, nanoTime.getAsLong());
    this.voters = saved.voters();
    following.onVoters(voters);
    thread.execute(this::tick);
  }

  /** Writes the copy that the next store on this file loads. */
  public static void saveCopy(ImageFile file, List<NodeId> voters, PolicyImage image)
      throws IOException {
    file.save(PolicyCodec.encode(new FollowerCopy(voters, image)));
  }

  /** Reads the policy of a copy; empty if there is none. */
  public static PolicyImage savedImage(ImageFile file) throws IOException {
    return load(file).image();
  }

  private static FollowerCopy load(ImageFile file) throws IOException {
    Optional<byte[]> saved = file.load();
    if (saved.isEmpty()) {
      return FollowerCopy.EMPTY;
    }
    try {
      return PolicyCodec.followerCopy(saved.get());
    } catch (IllegalArgumentException e) {
      log.warn(
          "the copy of policy on disk is damaged and will be fetched again: {}", e.getMessage());
      return FollowerCopy.EMPTY;
    }
  }

  /** Follows the voter in this process from now on. Completes once its state was read. */
  public CompletionStage<Void> follow(NodeId self, VotingPolicyStore voter) {
    return CompletableFuture.runAsync(
        () -> {
          forgetOwnVoter();
          following.onOwnVoter(self);
          own = new OwnVoter(voter, source.verifier());
          stopOwn =
              voter.watch(
                  voter.snapshot().version(),
                  PolicyWatcher.onChange(() -> post(this::readOwnVoter)));
          readOwnVoter();
        },
        this::post);
  }

  /**
   * Notices that the own voter has stopped, runs again, or has other peers. Call it each second.
   */
  public void checkOwnVoter() {
    OwnVoter voter = own;
    if (voter != null && (voter.isUsable() != followsOwn || !voters.equals(status().voters()))) {
      post(this::readOwnVoter);
    }
  }

  /** Completes once all earlier calls have taken effect, and watchers have seen their states. */
  public CompletionStage<Void> flush() {
    return CompletableFuture.runAsync(() -> {}, this::post);
  }

  /** Returns whether the own voter's log has led to a state that this node refuses to act on. */
  public boolean refusesOwnVoter() {
    OwnVoter voter = own;
    return voter != null && voter.isRefused();
  }

  private void readOwnVoter() {
    OwnVoter voter = own;
    if (voter == null || closed) {
      return;
    }
    PolicyImage image = voter.read(image());
    followsOwn = voter.isUsable();
    if (followsOwn) {
      voters(voter.store.status().voters());
      if (stream != null) {
        stream.end("this node votes");
      }
    }
    if (image.replaces(image())) {
      if (stream != null) {
        stream.end("this node's voter is ahead of it");
      }
      machine.restore(image);
      confirmed.onVersion(machine.version());
      // If the log of the only voter is damaged later, nothing but the copy has what it held.
      if (voters.size() == 1 || image.mayDeleteAfter(snapshot().version())) {
        save(image);
      }
      feed.publish(image);
    }
  }

  private void forgetOwnVoter() {
    stopOwn.run();
    own = null;
    followsOwn = false;
  }

  /** Returns a state of the own log if it is valid and newer than {@code shown}, or else that. */
  public PolicyImage newestValid(PolicyImage shown, PolicyImage logged) {
    try {
      return logged.replaces(shown) ? OwnVoter.verify(source.verifier(), shown, logged) : shown;
    } catch (PolicyException e) {
      return shown;
    }
  }

  /**
   * Stops following the own voter, and goes on from another state. That is saved first, and is not
   * verified. After a recovery it may be older than the shown one.
   *
   * @param state chooses the state, given the shown one
   */
  public CompletionStage<Void> restart(List<NodeId> known, UnaryOperator<PolicyImage> state) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    post(() -> {
      try {
        restartAt(new FollowerCopy(known, state.apply(image())));
        done.complete(null);
      } catch (IOException | RuntimeException e) {
        done.completeExceptionally(e);
      }
    });
    return done;
  }

  private void restartAt(FollowerCopy first) throws IOException {
    if (closed) {
      throw new IOException("policy is closed");
    }
    Objects.requireNonNull(file).save(PolicyCodec.encode(first));
    saved = first;
    saveFailed = false;
    forgetOwnVoter();
    if (stream != null) {
      stream.end("this node's vote has changed");
    }
    voters(first.voters());
    written = 0;
    machine.restore(first.image());
    confirmed.onVersion(machine.version());
    feed.replace(first.image());
  }

  /** Sets the voters if none are known. A voter's own report replaces them. */
  public void onVoters(List<NodeId> known) {
    post(() -> {
      if (voters.isEmpty()) {
        voters(known);
      }
    });
  }

  /** Replaces the voters unconditionally and ends the current stream. */
  public void onNewVoters(List<NodeId> only) {
    post(() -> {
      voters(only);
      if (stream != null) {
        stream.end("a newer epoch replaced the voters");
      }
      following.hasten(nanoTime.getAsLong());
    });
  }

  /** Tries these voters next, unless a voter with a majority, or one of them, is being followed. */
  public void onReferral(List<NodeId> referred) {
    post(() -> {
      if (stream != null && !current && !referred.contains(stream.voter)) {
        stream.end("other voters have replaced it");
      }
      if (stream == null) {
        following.onReferral(referred, nanoTime.getAsLong());
      }
    });
  }

  /**
   * Verifies, saves and shows a state that no voter sent, unless this store has its version. The
   * caller vouches for that version. Following goes on from there.
   */
  public CompletionStage<Void> adopt(PolicyImage delivered) {
    CompletableFuture<Void> shown = new CompletableFuture<>();
    post(() -> {
      try {
        if (delivered.snapshot().version() > snapshot().version()) {
          showDelivered(delivered);
        }
        shown.complete(null);
      } catch (PolicyException | RuntimeException e) {
        shown.completeExceptionally(e);
      }
    });
    return shown;
  }

  /**
   * Saves what the store shows, ahead of the periodic save, which also retries a failed one.
   * Completes with whether the saved copy is up to date.
   */
  public CompletableFuture<Boolean> saveNow() {
    return CompletableFuture.supplyAsync(
        () -> {
          if (!closed && !saveFailed && hasUnsavedChanges(image())) {
            save(image());
          }
          return !hasUnsavedChanges(image());
        },
        this::post);
  }

  private void showDelivered(PolicyImage delivered) throws PolicyException {
    machine.adopt(delivered, image());
    tookImage |= snapshot().lacksFarNodes();
    if (stream != null) {
      stream.end("newer policy came in a bundle");
    }
    confirmed.onVersion(machine.version());
    save(machine.image());
    feed.publish(machine.image());
  }

  private void voters(List<NodeId> known) {
    voters = List.copyOf(known);
    following.onVoters(voters);
  }

  /** Handles an event on the store's thread. */
  private void post(Runnable event) {
    thread.execute(() -> {
      try {
        event.run();
      } finally {
        tickIfWaiting();
      }
    });
  }

  private void tickIfWaiting() {
    if (!ticking && !closed && isWaiting()) {
      ticking = true;
      var _ = thread.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Returns whether time alone can bring anything: a connection, a change of voter, or a save. */
  private boolean isWaiting() {
    if (followsOwn) {
      return hasUnsavedChanges(image());
    }
    return stream == null
        || !current
        || currentUntilNotified
        || stream.owesSinceNanos.isPresent()
        || hasUnsavedChanges(image());
  }

  private boolean hasUnsavedChanges(PolicyImage image) {
    PolicyImage last = saved.image();
    return !isSaved(image)
        && !(image.snapshot().lacksFarNodes()
            && voters.equals(saved.voters())
            && image.snapshot().resources().equals(last.snapshot().resources())
            && image.origins().equals(last.origins()));
  }

  private boolean isSaved(PolicyImage image) {
    return image.snapshot().version() == saved.image().snapshot().version()
        && !image.snapshot().isOtherForm(saved.image().snapshot())
        && image.lacksOrigins() == saved.image().lacksOrigins()
        && voters.equals(saved.voters());
  }

  private void tick() {
    ticking = false;
    try {
      if (!closed) {
        advance();
      }
    } finally {
      tickIfWaiting();
    }
  }

  private void advance() {
    if (stream != null && following.shouldLeave(nanoTime.getAsLong())) {
      stream.end("it has no majority");
    }
    if (stream != null && stream.isStalled()) {
      stream.end("it does not send a committed change");
    }
    if (!followsOwn) {
      following.onTick(nanoTime.getAsLong()).ifPresent(this::openStream);
    }
    if (currentUntilNotified) {
      confirmed.onNewest(snapshot().version(), nanoTime.getAsLong());
    }
    if (nanoTime.getAsLong() - savedAtNanos >= SAVE_NANOS && hasUnsavedChanges(image())) {
      save(image());
    }
  }

  private void openStream(NodeId voter) {
    Stream next = new Stream(voter);
    stream = next;
    long after = machine.followAfter(voter);
    // A node that acts as a voter serves followers, so it takes no excerpt.
    cancelStream =
        file == null || actingVoter() != null
            ? source.follow(voter, after, next)
            : source.followExcerpt(voter, after, machine.image().snapshot(), written, next);
  }

  /**
   * May rewrite the whole copy, so calls are throttled. After a failure the store keeps serving.
   */
  private void save(PolicyImage image) {
    if (isSaved(image)) {
      return;
    }
    savedAtNanos = nanoTime.getAsLong();
    FollowerCopy next = new FollowerCopy(voters, image);
    try {
      if (file != null && !append(file, next)) {
        file.save(PolicyCodec.encode(next));
      }
      saved = next;
      saveFailed = false;
      tookImage &=
          image.snapshot().version() != machine.version() || machine.image().replaces(image);
    } catch (IOException e) {
      if (!saveFailed) {
        log.error("cannot save policy to disk, will retry: {}", e.getMessage());
      }
      saveFailed = true;
    }
  }

  /** Appends only to an excerpt, because earlier releases must be able to read a whole copy. */
  private boolean append(ImageFile to, FollowerCopy next) throws IOException {
    PolicySnapshot last = saved.image().snapshot();
    return !saveFailed
        && !tookImage
        && last.isExcerpt()
        && !saved.image().lacksOrigins()
        && next.image().snapshot().isExcerpt()
        && next.voters().equals(saved.voters())
        && next.image().recordAfter(last.version()).isPresent()
        && to.append(PolicyCodec.encodeRecordsAfter(last.version(), next.image()));
  }

  /** Handles one voter's stream on the store's thread. Ignores events once it is replaced. */
  private final class Stream implements PolicySource.Listener {
    private final NodeId voter;

    private boolean reported;

    /** The time of a write through this store since which the voter has been silent. */
    private OptionalLong owesSinceNanos = OptionalLong.empty();

    /** The time since which this voter, with a majority, has been behind this node. */
    private OptionalLong behindSinceNanos = OptionalLong.empty();

    Stream(NodeId voter) {
      this.voter = voter;
    }

    boolean isStalled() {
      return owesSinceNanos.isPresent()
          && voters.size() > 1
          && nanoTime.getAsLong() - owesSinceNanos.getAsLong()
              >= source.allow(voter, STALLED).toNanos();
    }

    /** Starts the wait for a version that was written through this store, unless it has begun. */
    void onWritten() {
      if (owesSinceNanos.isEmpty() && machine.version() < written) {
        owesSinceNanos = OptionalLong.of(nanoTime.getAsLong());
      }
    }

    private void onAnnounced(PolicySource.Voting voting) {
      if (!reported) {
        reported = true;
        catchUp.restart();
      }
      if (voting.current() || snapshot().version() > 0) {
        PolicySource.Newest newest = voting.newest();
        announced = OptionalLong.of(newest == null ? announced.orElse(0) : newest.version());
      }
    }

    /** A voter can lie about versions, which makes its follower ignore all later changes. */
    private void reportIfAhead(PolicySource.Voting voting) {
      PolicySource.Newest newest = voting.newest();
      long now = nanoTime.getAsLong();
      if (!voting.current() || newest == null || newest.version() >= machine.version()) {
        behindSinceNanos = OptionalLong.empty();
      } else if (behindSinceNanos.isEmpty()) {
        behindSinceNanos = OptionalLong.of(now);
      } else if (now - behindSinceNanos.getAsLong() >= AHEAD_NANOS) {
        source
            .verifier()
            .report(
                Optional.empty(),
                "the voters have version %d, but one of them gave this node version %d"
                    .formatted(newest.version(), machine.version()));
      }
    }

    private void show() {
      if (reported
          && announced.isPresent()
          && catchUp.mayShow(machine.version(), announced.getAsLong())
          && machine.image().replaces(image())) {
        confirmed.onVersion(machine.version());
        PolicyImage image = machine.image();
        saveWritten(image);
        saveDeletions(image);
        following.onAccepted();
        feed.publish(image);
      }
    }

    @Override
    public void onVoting(PolicySource.Voting voting) {
      runIfCurrent(() -> {
        voters = voting.voters();
        following.onReport(voting, nanoTime.getAsLong());
        confirm(voting);
        onAnnounced(voting);
        reportIfAhead(voting);
        show();
        if (!voting.voters().contains(voter)) {
          end("it has no vote any more");
        }
      });
    }

    @Override
    public void onImage(PolicyImage image) {
      runIfCurrent(() -> {
        try {
          machine.onImage(voter, image, image());
          tookImage |= image.snapshot().lacksFarNodes() || snapshot().lacksFarNodes();
          show();
        } catch (PolicyException e) {
          refuse(e);
        }
      });
    }

    @Override
    public void onRecord(PolicyRecord record) {
      onRecord(record, Bytes.EMPTY);
    }

    @Override
    public void onRecord(PolicyRecord record, Bytes digest) {
      runIfCurrent(() -> {
        long next = machine.version() + 1;
        boolean skips = record.version() > next && machine.image().snapshot().lacksFarNodes();
        if (record.version() != next && !skips) {
          end("it sent version %d instead of %d".formatted(record.version(), next));
          return;
        }
        try {
          machine.onRecord(voter, record, digest);
          show();
        } catch (PolicyException e) {
          refuse(e);
        }
      });
    }

    @Override
    public void onDigest(Bytes digest) {
      runIfCurrent(() -> {
        try {
          machine.onDigest(voter, digest);
        } catch (PolicyException e) {
          refuse(e);
        }
      });
    }

    private void refuse(PolicyException why) {
      following.onRefused();
      end(String.valueOf(why.getMessage()));
    }

    @Override
    public void onEnd(String why) {
      // An end is no progress, so the wait before the next stream grows.
      post(() -> {
        if (stream == this) {
          end(why);
        }
      });
    }

    private void runIfCurrent(Runnable event) {
      post(() -> {
        if (stream == this) {
          following.onProgress();
          owesSinceNanos = OptionalLong.empty();
          event.run();
        }
      });
    }

    private void end(String why) {
      if (current) {
        log.info("policy no longer follows node {}: {}", voter.shortName(), why);
      }
      current = false;
      currentUntilNotified = false;
      expectedAgeNanos = 0;
      stream = null;
      stopStream();
      following.onEnd(nanoTime.getAsLong());
    }
  }

  private void confirm(PolicySource.Voting voting) {
    current = voting.current();
    PolicySource.Newest newest = voting.newest();
    currentUntilNotified = current && newest == null;
    expectedAgeNanos = current && newest != null ? newest.nextWithinNanos() : 0;
    if (newest != null) {
      confirmed.onNewest(newest.version(), nanoTime.getAsLong() - newest.ageNanos());
    }
  }

  private void stopStream() {
    if (cancelStream != null) {
      cancelStream.run();
      cancelStream = null;
    }
  }

  @Override
  public CompletionStage<Long> propose(Proposal proposal) {
    OwnVoter voter = actingVoter();
    return voter != null
        ? voter.store.propose(proposal)
        : ProposalForwarder.propose(source, proposal, voters, thread)
            .thenApplyAsync(this::onCommitted, this::post);
  }

  private long onCommitted(long version) {
    written = Math.max(written, version);
    if (stream != null && machine.version() < written && snapshot().lacksFarNodes()) {
      // The version may be blank, which the voter sends at once only if it is asked to.
      stopStream();
      openStream(stream.voter);
    }
    if (stream == null) {
      following.hasten(nanoTime.getAsLong());
    } else {
      stream.onWritten();
    }
    saveWritten(image());
    return version;
  }

  /** Saves a write of this node at once, so that a restart does not undo what it acknowledged. */
  private void saveWritten(PolicyImage image) {
    if (saved.image().snapshot().version() < written
        && image.snapshot().version() >= written
        && !saveFailed) {
      save(image);
    }
  }

  /** Saves a deletion before it is shown, so that a restart brings no deleted key back. */
  private void saveDeletions(PolicyImage image) {
    if (!saveFailed && image.mayDeleteAfter(snapshot().version())) {
      save(image);
    }
  }

  @Override
  public PolicyImage image() {
    return feed.image();
  }

  @Override
  public Runnable watch(long after, PolicyWatcher watcher) {
    return feed.watch(after, watcher);
  }

  @Override
  public CompletionStage<PolicyImage> whole() {
    PolicyImage own = image();
    return own.snapshot().isExcerpt()
        ? withheld.whole(voters, own.snapshot().version())
        : CompletableFuture.completedFuture(own);
  }

  @Override
  public CompletionStage<PolicySnapshot> snapshotWith(ResourceKey key) {
    PolicySnapshot own = snapshot();
    return own.isExcerpt()
        ? CompletableFuture.completedFuture(key)
            .thenComposeAsync(
                wanted -> withheld.add(own, wanted, stream == null ? null : stream.voter), thread)
        : CompletableFuture.completedFuture(own);
  }

  private @Nullable OwnVoter actingVoter() {
    OwnVoter voter = own;
    return voter != null && voter.hasCaughtUp() ? voter : null;
  }

  /** The voter's age counts only for the versions that readers have. */
  private PolicyStatus statusOf(OwnVoter voter) {
    long now = nanoTime.getAsLong();
    PolicyStatus raft = voter.store.status();
    boolean usable = voter.isUsable();
    if (usable && raft.ageNanos() != Long.MAX_VALUE) {
      confirmed.onNewest(raft.version(), now - raft.ageNanos());
    }
    long ageNanos = Math.max(confirmed.ageNanos(now), usable ? raft.ageNanos() : 0);
    return new PolicyStatus(
        raft.role(), raft.voters(), raft.leader(), raft.term(), snapshot().version(), ageNanos);
  }

  @Override
  public PolicyStatus status() {
    OwnVoter voter = actingVoter();
    if (voter != null) {
      return statusOf(voter);
    }
    return new PolicyStatus(
        PolicyStatus.Role.FOLLOWER,
        voters,
        Optional.empty(),
        0,
        snapshot().version(),
        confirmed.ageNanos(nanoTime.getAsLong()),
        expectedAgeNanos);
  }

  @Override
  public void close() {
    thread.execute(this::stop);
  }

  /** Closes the store on its own thread, which may take no more tasks. */
  void stop() {
    closed = true;
    forgetOwnVoter();
    withheld.close();
    stream = null;
    stopStream();
    save(image());
  }
}
