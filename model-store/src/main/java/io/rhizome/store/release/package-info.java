// SPDX-License-Identifier: Apache-2.0
/**
 * Describes a release of Rhizome as an ordinary signed manifest. Depends only on {@code
 * io.rhizome.store}. Start reading at {@link io.rhizome.store.release.Release}.
 *
 * <p>A release has one manifest for each platform. Its files are those of the package, unpacked, so
 * two releases share every file that did not change. The store, the signatures and the swarm treat
 * it like a model. It differs in three ways:
 *
 * <ul>
 *   <li>It is found by its id, which the policy document {@code Upgrade/mesh} lists under {@code
 *       spec.releases}. All releases have the same name and version counter.
 *   <li>It is never loaded, placed or listed as a model, and no Route binds it.
 *   <li>Storing it runs nothing. A node switches to it only if that document asks for it.
 * </ul>
 *
 * <p>To carry a release by other means than the swarm, copy its signed manifest and its files. On a
 * node, {@code Models.releases()} lists the stored ones, {@code ModelExports} serves their files,
 * and {@code Releases.begin} takes one in. The node's peers then fetch it from there.
 */
@NullMarked
package io.rhizome.store.release;

import org.jspecify.annotations.NullMarked;
