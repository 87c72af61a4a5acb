// SPDX-License-Identifier: Apache-2.0
/**
 * Verifies the policy of a protected mesh, so that no voter can forge it or put an older record
 * back. Start at {@link io.rhizome.node.policy.origins.MeshVerifier}. {@link
 * io.rhizome.node.policy.origins.OriginSignatures} checks one origin by itself, and {@code
 * PolicyTransition} checks a state against the one before.
 *
 * <p>Voters decide their logs again at every start, so a release may not change what these rules
 * accept. Rules that may change, and all that need a clock, belong in {@code MeshRules}, which only
 * the leader applies.
 *
 * <p>Depends on enrollment and the policy port, but not on connections.
 */
@NullMarked
package io.rhizome.node.policy.origins;

import org.jspecify.annotations.NullMarked;
