// SPDX-License-Identifier: Apache-2.0
/**
 * The policy store of a voter: Atomix Raft behind {@link io.rhizome.node.policy.PolicyStore}. Start
 * reading at {@link io.rhizome.node.policy.raft.AtomixPolicyStore}, which needs a {@link
 * io.rhizome.node.policy.raft.VoterTransport}. Only this package may depend on Atomix.
 *
 * <p>Atomix has known safety bugs. The {@code *Guard} classes work around them as interceptors in
 * the {@code RaftDispatcher}; {@code Voter} lists them in order.
 */
@NullMarked
package io.rhizome.node.policy.raft;

import org.jspecify.annotations.NullMarked;
