// SPDX-License-Identifier: Apache-2.0
/**
 * Bundles, which carry policy, models and releases to a site by hand. Depends on {@code quorum},
 * which takes the policy, and on {@code transfer}. Start reading at {@link
 * io.rhizome.node.models.bundles.BundlesFeature}.
 *
 * <ol>
 *   <li>{@code BundleExport} makes a bundle for one site, and an operator's command signs it.
 *   <li>{@code BundleImport} takes it in. {@code BundleOpener} verifies it, {@code ItemChoice}
 *       selects its models, and {@code SiteBundles} records it and applies its policy.
 *   <li>{@code SiteBundles} on the site's other nodes fetches the bundle without its files, and
 *       verifies it in the same way. {@code BundleLoads} then fetches the models through the swarm.
 * </ol>
 */
@NullMarked
package io.rhizome.node.models.bundles;

import org.jspecify.annotations.NullMarked;
