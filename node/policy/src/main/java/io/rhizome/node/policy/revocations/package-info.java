// SPDX-License-Identifier: Apache-2.0
/**
 * The signed revocations of a protected mesh, which each node keeps beside the log of policy. They
 * only grow, and hold without a majority and through recoveries.
 *
 * <p>Start at {@link io.rhizome.node.policy.revocations.Revocations}. {@code RevocationRules}
 * decides which ones a node takes from others, and {@link
 * io.rhizome.node.policy.revocations.RevokingStore} keeps those that the voters did not commit. The
 * feature {@code revocations} passes them between nodes.
 *
 * <p>Depends on origins, enrollment and the policy port, but not on connections.
 */
@NullMarked
package io.rhizome.node.policy.revocations;

import org.jspecify.annotations.NullMarked;
