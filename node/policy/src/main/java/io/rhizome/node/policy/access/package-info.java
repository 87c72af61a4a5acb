// SPDX-License-Identifier: Apache-2.0
/**
 * Access control for the public ports: API keys, roles, tenant limits and the maximum policy age.
 * Start reading at {@link io.rhizome.node.policy.access.Access}. The {@code ports} and the {@code
 * ingress} of serving call it. All counts are per node.
 */
@NullMarked
package io.rhizome.node.policy.access;

import org.jspecify.annotations.NullMarked;
