// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicyStatus;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Remembers the last policy that this node refused, as a problem. Thread-safe. */
public final class PolicyRefusals {
  private static final Logger log = LoggerFactory.getLogger(PolicyRefusals.class);

  /** Longer than a follower waits before it tries again, so a lasting refusal is one problem. */
  private static final long SHOWN_NANOS = TimeUnit.MINUTES.toNanos(30);

  private static final long AHEAD_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_REASON_CHARS = 300;

  private final Function<NodeId, Optional<String>> names;
  private final LongSupplier nanoTime;
  private volatile @Nullable Refusal last;
  private long plausibleNanos;

  private record Refusal(Optional<NodeId> sender, String text, long nanos) {}

  public PolicyRefusals(Function<NodeId, Optional<String>> names, LongSupplier nanoTime) {
    this.names = names;
    this.nanoTime = nanoTime;
    this.plausibleNanos = nanoTime.getAsLong();
  }

  /** Takes a refusal. The reason may quote the sender. */
  public void add(Optional<NodeId> sender, String why) {
    String text =
        "this node refused policy%s: %s"
            .formatted(
                sender.map(id -> " from " + names.apply(id).orElse(id.shortName())).orElse(""),
                why.substring(0, Math.min(why.length(), MAX_REASON_CHARS))
                    .replaceAll("\\p{Cntrl}", " "));
    Refusal before = last;
    last = new Refusal(sender, text, nanoTime.getAsLong());
    if (before == null || !before.text().equals(text)) {
      log.error("{}", text);
    }
  }

  /**
   * Reports members that are ahead of the voters' policy for long. They keep the node from adopting
   * any later member or mesh key. Call it every few seconds, on one thread.
   */
  public void checkMembers(long membersVersion, PolicyStatus policy) {
    long now = nanoTime.getAsLong();
    if (membersVersion <= policy.version() || policy.overdueNanos() >= AHEAD_NANOS) {
      plausibleNanos = now;
    } else if (now - plausibleNanos >= 2 * AHEAD_NANOS) {
      add(
          Optional.empty(),
          "the voters have version %d, but a peer gave this node the members of version %d"
              .formatted(policy.version(), membersVersion));
    }
  }

  /** Returns the problem, until it is old or its sender has been revoked. */
  public Optional<Problem> problem() {
    return Optional.ofNullable(last)
        .filter(refusal -> nanoTime.getAsLong() - refusal.nanos() < SHOWN_NANOS)
        .filter(refusal -> refusal.sender().map(id -> names.apply(id).isPresent()).orElse(true))
        .map(refusal ->
            ProblemKind.POLICY_REFUSED.ofThisNode(
                refusal.text(),
                "revoke the voter that was tampered with; `rhizome policy status` names the voters and the leader. If nodes then stay behind, make all take the policy of a sound voter: `rhizome policy recover --from NODE --force`, and `rhizome policy protect`"));
  }
}
