// SPDX-License-Identifier: Apache-2.0
/**
 * Reads the policy's {@code Route} and {@code Site} resources, and supplies routers and rules to
 * {@code serving}. Depends on the root package of policy and on the scheduler. Start reading at
 * {@link io.rhizome.node.policy.routing.PolicyRouting}.
 */
@NullMarked
package io.rhizome.node.policy.routing;

import org.jspecify.annotations.NullMarked;
