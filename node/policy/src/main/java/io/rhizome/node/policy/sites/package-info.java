// SPDX-License-Identifier: Apache-2.0
/**
 * Measures a node's resources and the traffic between sites, and applies the prices and limits of
 * {@code Site} resources to them. Depends on policy, membership, the executor and {@code mesh}.
 * Start reading at {@link io.rhizome.node.policy.sites.SiteAccounts}.
 */
@NullMarked
package io.rhizome.node.policy.sites;

import org.jspecify.annotations.NullMarked;
