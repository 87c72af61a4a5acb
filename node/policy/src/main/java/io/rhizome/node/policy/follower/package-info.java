// SPDX-License-Identifier: Apache-2.0
/**
 * The policy store that every node reads. It follows the voter in its own process, or reaches the
 * voters through the port {@link io.rhizome.node.policy.PolicySource}, and does not use {@code
 * raft}. Start reading at {@link io.rhizome.node.policy.follower.FollowerPolicyStore}.
 */
@NullMarked
package io.rhizome.node.policy.follower;

import org.jspecify.annotations.NullMarked;
