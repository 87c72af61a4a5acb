// SPDX-License-Identifier: Apache-2.0
/**
 * Resolves and reports version numbers that two models have. Depends on the models of the node.
 * Start at {@link io.rhizome.node.models.conflicts.ConflictsFeature}.
 *
 * <p>A conflict: {@code ConflictsFeature} -> {@code VersionManifests} -> {@code Models}.
 */
@NullMarked
package io.rhizome.node.models.conflicts;

import org.jspecify.annotations.NullMarked;
