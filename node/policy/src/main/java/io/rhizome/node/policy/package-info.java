// SPDX-License-Identifier: Apache-2.0
/**
 * The mesh's policy: resources that operators and nodes write, replicated to every node. Start
 * reading at {@link io.rhizome.node.policy.PolicyStore}, the port; {@link
 * io.rhizome.node.policy.PolicyMachine} is the replicated state machine behind every
 * implementation. A write is a {@link io.rhizome.node.policy.Proposal} that carries its own proof;
 * once committed it is a {@link io.rhizome.node.policy.PolicyRecord}, and versions count records:
 * 1, 2, 3, without a gap. Atomix appears in {@code policy.raft} only.
 *
 * <p>The subpackages replicate policy ({@code quorum}, {@code raft}, {@code follower}), verify it
 * ({@code origins}) and define its documents ({@code resources}). They also apply it to members
 * ({@code enrollment}, {@code join}, {@code pairing}, {@code revocations}), clients ({@code
 * access}), {@code routing} and {@code sites}.
 *
 * <p>A write: {@code PolicyService} -> {@code NodePolicyStore}, which answers once its watchers
 * have the change. Then {@code FollowerPolicyStore} -> the node's own voter, or another's {@code
 * PolicyFeedService}. At the voter: {@code AtomixPolicyStore} -> {@code Proposer} -> Raft, through
 * {@code RaftDispatcher} -> {@code PolicyReplica} -> {@code PolicyMachine}. The change spreads:
 * {@code PolicyPublisher} -> the {@code FollowerPolicyStore} of the voter's node -> a {@code
 * FollowerStream} to each other follower.
 *
 * <p>A leaf may hold only an excerpt. Code that reads tokens or other nodes' certificates must
 * therefore call {@code PolicyStore.whole} or {@code snapshotWith}. A voter that takes a bundle's
 * policy leaves its Raft log alone, and its follower shows nothing older until the log catches up.
 */
@NullMarked
package io.rhizome.node.policy;

import org.jspecify.annotations.NullMarked;
