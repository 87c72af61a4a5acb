// SPDX-License-Identifier: Apache-2.0
/**
 * The policy store of a voter: Atomix Raft behind {@link io.rhizome.node.policy.PolicyStore}. Start
 * reading at {@link io.rhizome.node.policy.raft.AtomixPolicyStore}, which needs a {@link
 * io.rhizome.node.policy.raft.VoterTransport}. Only this package and its subpackages, {@code
 * guards} and {@code disk}, may depend on Atomix.
 */
@NullMarked
package io.rhizome.node.policy.raft;

import org.jspecify.annotations.NullMarked;
