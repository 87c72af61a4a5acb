// SPDX-License-Identifier: Apache-2.0
/**
 * Rewrites requests and answers so that tenants who share an engine cannot reach each other's
 * stored responses or caches, and so that the id of a response names its engine. Depends on {@code
 * serving.engine}. Start reading at {@link io.rhizome.node.engines.tenants.TenantIsolation}.
 */
@NullMarked
package io.rhizome.node.engines.tenants;

import org.jspecify.annotations.NullMarked;
