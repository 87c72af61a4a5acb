// SPDX-License-Identifier: Apache-2.0
/**
 * Reads the policy's {@code Route} and {@code Site} resources, and supplies routers and rules to
 * {@code serving}. Depends on {@code node/policy} and the scheduler. Start reading at {@link
 * io.rhizome.node.policy.routing.PolicyRouting}.
 */
@NullMarked
package io.rhizome.node.policy.routing;

import org.jspecify.annotations.NullMarked;
