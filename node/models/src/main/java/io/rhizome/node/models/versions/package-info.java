// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which manifest a version number stands for, in {@link
 * io.rhizome.node.models.versions.VersionManifests}. Depends only on advertisements, so that
 * routing and the store can share it.
 */
@NullMarked
package io.rhizome.node.models.versions;

import org.jspecify.annotations.NullMarked;
