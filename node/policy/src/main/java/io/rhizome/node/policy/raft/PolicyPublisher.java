// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.node.policy.CatchUp;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the applied states once the voter has caught up; see {@link CatchUp}. A leader can
 * replace the whole state with a snapshot or a log of its own, so each state is verified against
 * the last that the node trusted. Thread-safe.
 */
final class PolicyPublisher implements RaftInterceptor {
  private final PolicyFeed applied;
  private final PolicyFeed shown;
  private final VoterConfig.Verification verification;
  private final ObjLongConsumer<PolicyImage> showing;
  private final AtomicLong leaderCommit = new AtomicLong();
  private final CatchUp catchUp = new CatchUp();
  private volatile @Nullable PolicyImage refused;

  /**
   * Connects two feeds.
   *
   * @param showing receives each state and its index before it is shown
   */
  PolicyPublisher(
      PolicyFeed applied,
      PolicyFeed shown,
      VoterConfig.Verification verification,
      ObjLongConsumer<PolicyImage> showing) {
    this.applied = applied;
    this.shown = shown;
    this.verification = verification;
    this.showing = showing;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(
        RaftRpc.APPEND,
        (request, next) -> {
          leaderCommit.accumulateAndGet(request.commitIndex(), Math::max);
          return next.apply(request);
        });
  }

  /** Makes the state that an earlier run showed last the first that this run shows. */
  synchronized void resumeAt(long index) {
    boolean unused = catchUp.mayShow(0, index);
  }

  /** Call after each entry of any kind, because the commit index need not be that of a proposal. */
  void onApplied(long index, long commitIndex) {
    PolicyImage image = applied.image();
    synchronized (this) {
      if (!catchUp.mayShow(index, Math.max(commitIndex, leaderCommit.get()))
          || image.snapshot().version() <= shown.image().snapshot().version()) {
        return;
      }
      image = verify(image);
      if (image == null) {
        return;
      }
      showing.accept(image, index);
    }
    shown.publish(image);
  }

  /** Returns the applied state if it passes verification, and otherwise the shown one. */
  synchronized PolicyImage newestValid() {
    PolicyImage valid = verify(applied.image());
    return valid == null ? shown.image() : valid;
  }

  /** Returns whether the newest applied state failed verification. */
  boolean isRefusing() {
    return refused != null;
  }

  /** Returns the state to show, or null if it is refused. */
  @SuppressWarnings("ReferenceEquality") // Entries that are no proposals leave the same image.
  private @Nullable PolicyImage verify(PolicyImage image) {
    PolicyImage trusted = verification.trusted().get();
    long version = image.snapshot().version();
    // Readers stay with the trusted state until this voter has caught up with it.
    if (version < trusted.snapshot().version()) {
      return image;
    }
    if (image == refused) {
      return null;
    }
    try {
      if (image.snapshot().isExcerpt()) {
        throw new PolicyException(PolicyException.Code.DENIED, "it is only an excerpt");
      }
      PolicyImage accepted = verification.verifier().accept(trusted, image);
      refused = null;
      return accepted;
    } catch (PolicyException e) {
      refused = image;
      verification
          .verifier()
          .report(Optional.empty(), "the log of its leader is false: " + e.getMessage());
      return null;
    }
  }
}
