// SPDX-License-Identifier: Apache-2.0
/**
 * Policy on this node: its public service and routes, and which nodes vote on it. Covers bootstrap,
 * promotion, replacement and recovery.
 *
 * <p>Start reading at {@link io.rhizome.node.policy.quorum.QuorumMember}, which reaches other nodes
 * through {@link io.rhizome.node.policy.quorum.QuorumDependencies} only. {@link
 * io.rhizome.node.policy.quorum.PolicyFeature} offers it to peers and operators.
 *
 * <p>A change of voters: {@code VoterReconciler} -> {@code VoterPlanner} -> {@code VoterLinks},
 * {@code VoterChoice} and {@code VoterMoveBackoff}.
 *
 * <p>A leader that stops: {@code Node} -> {@code QuorumMember} -> {@code LeadershipTransfer} -> the
 * other voters' {@code LeadershipTransfer} and {@code HeardLeaderGuard}.
 */
@NullMarked
package io.rhizome.node.policy.quorum;

import org.jspecify.annotations.NullMarked;
