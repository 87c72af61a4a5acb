// SPDX-License-Identifier: Apache-2.0
/**
 * Workarounds for the known safety bugs of Atomix, as interceptors of its RPCs. Start reading at
 * {@code RaftDispatcher}; {@code Voter} lists the guards in order.
 */
@NullMarked
package io.rhizome.node.policy.raft.guards;

import org.jspecify.annotations.NullMarked;
