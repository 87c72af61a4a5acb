// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Carries a rollout's progress over to a new revision of its document.
 *
 * <pre>
 * the document is deleted, or has other versions or a higher attempt   it starts anew
 * it has a verdict                                                     that verdict
 * the rollout has completed                                            it stays completed
 * only the approval has changed                                        it goes on
 * any other change                                                     it starts anew
 * </pre>
 *
 * <p>A node applies the rules to each revision in policy's history, also to those that it missed. A
 * node that was away therefore cannot bring back a completion that an operator has reverted since.
 */
final class RolloutRevisions {
  /** The reason of a verdict that the document gives. */
  private static final String BY_OPERATOR = "an operator ended it";

  private RolloutRevisions() {}

  /**
   * Returns the state in which a revision begins.
   *
   * @param earlier this node's state of an earlier revision; empty if it has none
   */
  static RolloutProgress initial(
      Resource resource, RolloutState earlier, List<PolicyRecord> history) {
    RolloutSpec current = RolloutSpec.of(resource.body());
    if (earlier.getSpec().isEmpty()) {
      return next(RolloutProgress.START, null, current);
    }
    RolloutProgress progress = RolloutMessages.decode(earlier).progress();
    RolloutSpec before = RolloutSpec.of(earlier.getSpec());
    List<Change> missed =
        history.stream()
            .filter(record ->
                record.version() > earlier.getRevision() && record.version() < resource.version())
            .flatMap(record -> record.changes().stream())
            .filter(change -> change.key().equals(resource.key()))
            .toList();
    for (Change change : missed) {
      String body = change.body();
      RolloutSpec after = body == null ? null : RolloutSpec.of(body);
      progress = after == null ? RolloutProgress.START : next(progress, before, after);
      before = after;
    }
    return next(progress, before, current);
  }

  private static RolloutProgress next(
      RolloutProgress progress, @Nullable RolloutSpec before, RolloutSpec after) {
    RolloutProgress kept = RolloutProgress.START;
    if (before != null && after.continues(before)) {
      if (after.hasSettingsOf(before) && !before.verdict().equals("revert")) {
        kept = progress;
      } else if (progress.phase() == Phase.COMPLETED) {
        boolean sameWaves = after.json().path("waves").equals(before.json().path("waves"));
        kept = sameWaves ? progress : kept.end(Phase.COMPLETED, progress.reason());
      }
    }
    return after.verdict().isEmpty()
        ? kept
        : kept.end(
            after.verdict().equals("complete") ? Phase.COMPLETED : Phase.REVERTED, BY_OPERATOR);
  }
}
