// SPDX-License-Identifier: Apache-2.0
/**
 * Runs {@link io.rhizome.scheduler.placement} on a real node.
 *
 * <p>Start with {@link io.rhizome.node.placement.PlacementDriver}, which owns the thread. {@link
 * io.rhizome.node.placement.PlacementDocuments} turns policy into rules, and {@link
 * io.rhizome.node.placement.PlacementFacts} supplies measurements. May depend on models, serving
 * and the mesh transport; only wiring and the API depend on it.
 */
@NullMarked
package io.rhizome.node.placement;

import org.jspecify.annotations.NullMarked;
