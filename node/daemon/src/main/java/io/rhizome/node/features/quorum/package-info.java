// SPDX-License-Identifier: Apache-2.0
/**
 * Policy on this node: its public service and routes, and which nodes vote on it. Covers bootstrap,
 * promotion, replacement and recovery.
 *
 * <p>Start reading at {@link io.rhizome.node.features.quorum.QuorumMember}, which reaches other
 * nodes through {@link io.rhizome.node.features.quorum.QuorumDependencies} only. {@link
 * io.rhizome.node.features.quorum.PolicyFeature} offers it to peers and operators.
 */
@NullMarked
package io.rhizome.node.features.quorum;

import org.jspecify.annotations.NullMarked;
