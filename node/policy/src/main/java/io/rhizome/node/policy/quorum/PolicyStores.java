// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.SwitchingPolicyStore;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds a node's follower store and, while one is open, its voter. Readers see exactly one of them.
 * Thread-safe; {@link #follow} and {@link #close} block on disk.
 */
final class PolicyStores implements AutoCloseable {
  private final PolicySource source;
  private final CopyWriters writers;
  private final ScheduledExecutorService thread;
  private final LongSupplier elapsedNanos;
  private final SwitchingPolicyStore active;
  private volatile FollowerPolicyStore follower;
  private volatile @Nullable VotingPolicyStore voter;
  private volatile String voterEpoch = "";
  private boolean closed;

  /** Held while the copy on disk is written. */
  private final Object copying = new Object();

  private final NodeRuntime runtime;

  /**
   * Starts with the follower copy on disk.
   *
   * @param elapsedNanos a clock that advances while the machine sleeps
   */
  PolicyStores(
      PolicySource source,
      ImageFile copy,
      ScheduledExecutorService thread,
      LongSupplier elapsedNanos,
      NodeRuntime runtime)
      throws IOException {
    this.source = source;
    this.runtime = runtime;
    this.writers = new CopyWriters(copy);
    this.thread = thread;
    this.elapsedNanos = elapsedNanos;
    this.follower = openCopy(writers.next());
    this.active = new SwitchingPolicyStore(follower);
  }

  private FollowerPolicyStore openCopy(ImageFile copy) throws IOException {
    return new FollowerPolicyStore(source, copy, thread, elapsedNanos, runtime.newRandom());
  }

  SwitchingPolicyStore active() {
    return active;
  }

  /** Returns the follower store, which readers see unless a voter is active. */
  FollowerPolicyStore follower() {
    return follower;
  }

  /** The open voter; null if there is none, or these stores are closed. */
  @Nullable VotingPolicyStore voter() {
    return voter;
  }

  /** Returns the epoch label of the most recently opened voter. */
  String voterEpoch() {
    return voterEpoch;
  }

  /** The newest policy that this node has, whichever store has it. */
  PolicyImage newest() {
    VotingPolicyStore open = voter;
    return open == null ? active.image() : newer(active.image(), open.image());
  }

  static PolicyImage newer(PolicyImage one, PolicyImage other) {
    long ahead = one.snapshot().version() - other.snapshot().version();
    return ahead > 0 || (ahead == 0 && !one.snapshot().isExcerpt()) ? one : other;
  }

  /** Closes any voter and switches to a follower store with the given voters and image. */
  void follow(List<NodeId> voters, PolicyImage image) throws IOException {
    synchronized (copying) {
      ImageFile copy = writers.next();
      FollowerPolicyStore.saveCopy(copy, voters, image);
      follower = openCopy(copy);
      active.switchTo(follower);
    }
    VotingPolicyStore open = voter;
    voter = null;
    if (open != null) {
      open.close();
    }
  }

  /** Saves the active voter's policy to the follower copy. Does nothing if no voter is active. */
  void copyVoter() throws IOException {
    synchronized (copying) {
      PolicyStatus status = active.status();
      if (status.role() != PolicyStatus.Role.FOLLOWER) {
        writers.saveOfVoter(status.voters(), active.image(), true);
      }
    }
  }

  /**
   * Saves a state that readers are yet to see. Runs on the voter's thread, for which {@link
   * #follow} may wait, so it must not wait for that.
   */
  void copyAhead(List<NodeId> voters, PolicyImage image) throws IOException {
    if (image.snapshot().version() > active.snapshot().version()) {
      writers.saveOfVoter(voters, image, false);
    }
  }

  /** Takes ownership of a newly opened voter, or closes it if this object is closed. */
  synchronized void add(VotingPolicyStore opened, String epoch) {
    if (closed) {
      opened.close();
      return;
    }
    writers.allowVoter();
    voterEpoch = epoch;
    voter = opened;
  }

  @Override
  public void close() {
    VotingPolicyStore open;
    synchronized (this) {
      closed = true;
      open = voter;
      voter = null;
    }
    active.close();
    if (open != null) {
      open.close();
    }
  }
}
