// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The ports through which voter membership reaches other nodes and stores. Only {@link
 * VoterOpening} blocks. A call to another node may be lost.
 *
 * @param source reaches voters
 * @param voters opens this node's voter
 * @param invite invites a node to join the given voters
 * @param exchange sends this node's epoch to a peer, and returns the peer's voters and version
 * @param epochs the newest known epoch
 * @param membership the gossip view
 * @param enrolled the nodes that belong to the mesh
 * @param addFarNodes adds the enrollments that a leaf has learned to its excerpt
 * @param links tells which nodes should not vote
 */
public record QuorumDependencies(
    PolicySource source,
    VoterOpening voters,
    BiConsumer<NodeId, SortedSet<NodeId>> invite,
    Function<NodeId, CompletionStage<PeerPolicy>> exchange,
    Epochs epochs,
    Supplier<MembershipView> membership,
    EnrolledMembers enrolled,
    UnaryOperator<PolicyImage> addFarNodes,
    VoterLinks links,
    NodeRuntime runtime) {
  /** Makes this node a voter. */
  @FunctionalInterface
  public interface VoterOpening {
    /**
     * Opens the voter in a directory. Blocks on disk.
     *
     * @param epoch the label of the voter's epoch
     * @param seeds the voters to join; empty to bootstrap or to use the stored configuration
     * @param mayJoin tests whether a node may become a voter
     * @param mayRemove tests whether a voter is gone for long, or no longer needed
     */
    VotingPolicyStore open(
        Path directory,
        String epoch,
        SortedSet<NodeId> seeds,
        Predicate<NodeId> mayJoin,
        Predicate<NodeId> mayRemove,
        ScheduledExecutorService thread)
        throws IOException;
  }
}
