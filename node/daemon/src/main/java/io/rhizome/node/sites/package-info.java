// SPDX-License-Identifier: Apache-2.0
/**
 * Measures a node's resources and the traffic between sites, and applies the prices and limits of
 * {@code Site} resources to them. Depends on policy, membership and the executor; {@code mesh}
 * carries its messages. Start reading at {@link io.rhizome.node.sites.SiteAccounts}.
 */
@NullMarked
package io.rhizome.node.sites;

import org.jspecify.annotations.NullMarked;
