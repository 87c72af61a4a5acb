// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.quorum;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.identity.AdmittedMembers;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.VotingPolicyStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The means by which voter membership reaches other nodes and stores. None of them blocks, except
 * {@link VoterOpening}; a call to another node may be lost.
 *
 * @param source reaches voters
 * @param voters opens this node's own voter
 * @param invite invites a node to take a vote beside those voters
 * @param exchange tells a node of this node's epoch, and asks for its policy's voters and version
 * @param epochs the newest epoch that is known
 * @param membership the members that gossip sees
 * @param admitted the nodes that belong to the mesh
 */
public record QuorumPorts(
    PolicySource source,
    VoterOpening voters,
    BiConsumer<NodeId, SortedSet<NodeId>> invite,
    Function<NodeId, CompletionStage<PeerPolicy>> exchange,
    Epochs epochs,
    Supplier<MembershipView> membership,
    AdmittedMembers admitted) {
  /** Makes this node a voter. */
  @FunctionalInterface
  public interface VoterOpening {
    /**
     * Opens the voter of that directory; blocks on disk.
     *
     * @param epoch the label of the epoch that it votes in
     * @param beside the voters to join; empty where the directory knows, or to found
     * @param mayJoin tells which nodes may take a vote beside this one
     * @param isGone tells which voters have been gone for long enough to lose their vote
     */
    VotingPolicyStore open(
        Path directory,
        String epoch,
        SortedSet<NodeId> beside,
        Predicate<NodeId> mayJoin,
        Predicate<NodeId> isGone,
        ScheduledExecutorService thread)
        throws IOException;
  }
}
