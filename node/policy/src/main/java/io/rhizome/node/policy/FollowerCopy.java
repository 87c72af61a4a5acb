// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import java.util.List;

/** A follower's state on disk: the voters that it trusts, and its policy. Immutable. */
public record FollowerCopy(List<NodeId> voters, PolicyImage image) {
  public static final FollowerCopy EMPTY = new FollowerCopy(List.of(), PolicyImage.EMPTY);

  public FollowerCopy {
    voters = List.copyOf(voters);
  }
}
