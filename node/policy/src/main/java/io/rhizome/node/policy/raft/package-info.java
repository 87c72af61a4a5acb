// SPDX-License-Identifier: Apache-2.0
/**
 * The policy store of a voter: Atomix Raft behind {@link io.rhizome.node.policy.PolicyStore}. Start
 * reading at {@link io.rhizome.node.policy.raft.AtomixPolicyStore}, which needs a {@link
 * io.rhizome.node.policy.raft.VoterTransport}. Only this package and its subpackages, {@code
 * guards} and {@code disk}, may depend on Atomix.
 *
 * <p>Nobody maintains Atomix, so these classes work around its defects. The comment of each
 * describes its defect. Without them, Atomix could:
 *
 * <ul>
 *   <li>lose or alter an acknowledged write: {@code DoubleVoteGuard}, {@code DurableAppendGuard},
 *       {@code StepDownGuard}, {@code LogTruncationGuard}, {@code StaleCommitGuard}, {@code
 *       StaleEntryGuard};
 *   <li>stop taking writes: {@code LostResponseGuard}, {@code EarlyVoteGuard}, {@code
 *       PromotionGuard}, {@code HeardLeaderGuard};
 *   <li>vote with a damaged log, or fail to start after a power cut: {@code LogCheck}, {@code
 *       StaleVoterRemoval}, {@code TornTail}, {@code UnforcedSegments};
 *   <li>go on after its disk has failed: {@code PolicyReplica}, {@code RaftThread}, {@code
 *       VoterSupervisor};
 *   <li>delay commits, or keep threads while idle: {@code CommitNotice}, {@code RaftThreads},
 *       {@code IdleHeartbeats}.
 * </ul>
 *
 * <p>{@code StaleEntryGuard}, {@code RaftThreads} and {@code LogReplay} use reflection, so they
 * depend on this exact version. Its formats are also those of stored logs and of messages between
 * releases, which {@code ReleasedFormatsTest} pins. Another Raft library would implement {@code
 * VotingPolicyStore}, and need a migration for both.
 *
 * <p>{@code RaftWalkTest} looks for further defects under random faults. Run it with more seeds
 * after a change:
 *
 * <pre>
 * mvn -pl node/policy -am test -Dtest=RaftWalkTest \
 *   -Drhizome.walk.seeds=1,2,3 -Drhizome.walk.steps=10000
 * </pre>
 */
@NullMarked
package io.rhizome.node.policy.raft;

import org.jspecify.annotations.NullMarked;
