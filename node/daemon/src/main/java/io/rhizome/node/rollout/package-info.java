// SPDX-License-Identifier: Apache-2.0
/**
 * Runs {@link io.rhizome.scheduler.rollout} on a real node.
 *
 * <p>Start with {@link io.rhizome.node.rollout.RolloutDriver}, which owns the thread. May depend on
 * models, serving and the mesh transport; only wiring depends on it.
 */
@NullMarked
package io.rhizome.node.rollout;

import org.jspecify.annotations.NullMarked;
