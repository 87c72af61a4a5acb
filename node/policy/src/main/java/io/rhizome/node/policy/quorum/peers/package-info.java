// SPDX-License-Identifier: Apache-2.0
/**
 * Both ends of the calls between nodes that carry policy: Raft between voters, the feed to
 * followers, and the exchange of epochs. Depends on {@code mesh} and the root package of policy.
 * Start reading at {@link io.rhizome.node.policy.quorum.peers.PolicyFeedService}.
 */
@NullMarked
package io.rhizome.node.policy.quorum.peers;

import org.jspecify.annotations.NullMarked;
