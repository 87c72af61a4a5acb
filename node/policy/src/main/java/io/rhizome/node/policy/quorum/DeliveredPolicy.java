// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.enrollment.FleetExcerpts;
import io.rhizome.node.policy.origins.MeshVerifier;
import io.rhizome.node.policy.origins.OriginSignatures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets this node take policy that no voter sent. Origins prove its resources, and nothing proves
 * its version, so the caller must have an operator's signature for the whole. Thread-safe.
 */
public final class DeliveredPolicy {
  private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** A voter resigns within this time after it has learned of a recovery. */
  private static final int RESIGNATION_POLLS = 100;

  private static final long POLL_MILLIS = 100;

  private final String mesh;
  private final QuorumMember quorum;
  private final Epochs epochs;

  private final MeshVerifier verifier;
  private final FleetExcerpts excerpts;
  private final Predicate<NodeId> takesExcerpt;

  public DeliveredPolicy(
      String mesh,
      QuorumMember quorum,
      Epochs epochs,
      MeshVerifier verifier,
      FleetExcerpts excerpts,
      Predicate<NodeId> takesExcerpt) {
    this.mesh = mesh;
    this.quorum = quorum;
    this.epochs = epochs;

    this.verifier = verifier;
    this.excerpts = excerpts;
    this.takesExcerpt = takesExcerpt;
  }

  public String mesh() {
    return mesh;
  }

  /** See {@link Epochs#encoded}. */
  public byte[] encodedEpoch() {
    return epochs.encoded();
  }

  /**
   * Returns the policy to deliver to the nodes of one site. That is their excerpt if voters would
   * send them one without far nodes. A node that has only an excerpt itself cuts none.
   */
  public PolicyImage cutFor(List<NodeId> site, PolicyImage whole) {
    return !quorum.store().snapshot().isExcerpt() && site.stream().allMatch(takesExcerpt)
        ? excerpts.cutForSite(whole, site).orElse(whole)
        : whole;
  }

  /** See {@link MeshVerifier#signatures}. */
  public Optional<OriginSignatures> signatures() {
    return verifier.signatures();
  }

  /** Returns whether this node knows of a later recovery. Null stands for the time before any. */
  public boolean isSuperseded(@Nullable EpochStatement epoch) {
    return epochs.current().filter(own -> epoch == null || own.supersedes(epoch)).isPresent();
  }

  private boolean isNew(EpochStatement epoch) {
    return epochs.current().map(epoch::supersedes).orElse(true);
  }

  /** Returns why this node would keep its policy in place of such a one. */
  public Optional<String> whyNotNewer(long version, @Nullable EpochStatement epoch) {
    PolicyStatus own = quorum.store().status();
    if (isSuperseded(epoch)) {
      return Optional.of("this node has the policy of a later recovery");
    }
    if (version <= own.version()) {
      return Optional.of(
          version == own.version()
              ? "this node has it already"
              : "this node has the newer version " + own.version());
    }
    // A leader that showed a later version would hide what it commits.
    if (own.role() == PolicyStatus.Role.LEADER
        && own.ageNanos() < CURRENT_NANOS
        && (epoch == null || !isNew(epoch))) {
      return Optional.of("this node leads the voters, who have only version " + own.version());
    }
    return Optional.empty();
  }

  /**
   * Returns whether this node cannot take an excerpt, because it votes. A new recovery ends its
   * vote.
   */
  public boolean needsWhole(@Nullable EpochStatement epoch) {
    return quorum.actsAsVoter() && (epoch == null || !isNew(epoch));
  }

  /** Verifies a newer policy against this node's, and changes nothing. */
  public void check(PolicyImage image, @Nullable EpochStatement epoch) throws PolicyException {
    if (!image.snapshot().isProtected()
        || image.snapshot().isExcerpt() != image.snapshot().lacksFarNodes()) {
      throw new PolicyException(
          Code.DENIED, "it is neither the whole policy of a protected mesh, nor a site's excerpt");
    }
    long number = epoch == null ? 0 : epoch.number();
    verifier.inEpoch(number).checkReceived(quorum.store().image(), image);
    if (epoch != null
        && isNew(epoch)
        && !epochs.isAuthentic(epoch)
        && !verifier.proves(image, epoch)) {
      throw new PolicyException(Code.DENIED, "no operator of this mesh signed its recovery");
    }
  }

  /** Takes a policy that has passed {@link #check}. Returns once the node enforces it. Blocks. */
  public void adopt(PolicyImage image, @Nullable EpochStatement epoch) throws PolicyException {
    if (epoch != null
        && epochs.learnEpoch(epoch, order -> verifier.proves(image, order))
            == Epochs.Standing.UNPROVEN) {
      throw new PolicyException(Code.FAILED, "the recovery's epoch cannot be saved");
    }
    try {
      for (int polls = 0; quorum.votesInEarlierEpoch(); polls++) {
        if (polls == RESIGNATION_POLLS) {
          throw new PolicyException(Code.CONFLICT, "this node's vote is changing");
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
      quorum.adopt(image, excerpts).toCompletableFuture().get(1, TimeUnit.MINUTES);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof PolicyException refused
          ? refused
          : new PolicyException(Code.FAILED, String.valueOf(e.getMessage()), e);
    } catch (TimeoutException | RejectedExecutionException e) {
      throw new PolicyException(Code.FAILED, "this node's policy is busy or closed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PolicyException(Code.FAILED, "this node is stopping", e);
    }
  }
}
