// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.previous;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.previous.PreviousMembers;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.weights.NameHolders;
import io.rhizome.node.models.weights.NameWeights;
import java.util.List;
import java.util.Optional;

/** Infers the decisions that a holder of release 0.6 does not write. */
public final class PreviousHolders {
  private PreviousHolders() {}

  /** True if a member tells nobody of its pushes, so that only its copies show them. */
  public static boolean isSilent(NodeId holder, MembershipView view, FarMembers far) {
    return !far.isUnfollowed(holder)
        && view.member(holder).filter(PreviousMembers::lacksDecisions).isPresent();
  }

  /**
   * Returns the weights that would have a name in place of these, had their holder claimed it.
   *
   * @param origins those of all holders, this node included
   */
  public static Optional<Weights> unclaimedInPlaceOf(
      Weights weights, NameHolders peers, List<ModelOrigin> origins) {
    return NameWeights.firstChoiceInPlaceOf(
            weights,
            origins.stream()
                .filter(
                    each -> NameWeights.kindOf(each.weights()).equals(NameWeights.kindOf(weights)))
                .toList())
        .filter(peers::hasHolderThatClaimsNothing);
  }
}
