// SPDX-License-Identifier: Apache-2.0
/**
 * Passes revocations between nodes, and brings the log of policy in line with them.
 *
 * <p>Start at {@link io.rhizome.node.policy.revocations.exchange.RevocationsFeature}. {@code
 * RevocationExchange} is one conversation with a peer's {@code RevocationService}.
 */
@NullMarked
package io.rhizome.node.policy.revocations.exchange;

import org.jspecify.annotations.NullMarked;
