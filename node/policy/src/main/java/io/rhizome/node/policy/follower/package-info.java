// SPDX-License-Identifier: Apache-2.0
/**
 * The policy store of a node that does not vote. It reaches the voters through the port {@link
 * io.rhizome.node.policy.PolicySource}, and does not use {@code raft}. Start reading at {@link
 * io.rhizome.node.policy.follower.FollowerPolicyStore}.
 */
@NullMarked
package io.rhizome.node.policy.follower;

import org.jspecify.annotations.NullMarked;
