// SPDX-License-Identifier: Apache-2.0
/**
 * Replaces one version of a model by another in waves of sites, and reverts a worse one.
 *
 * <p>Start with {@link io.rhizome.scheduler.rollout.Rollout}, which every node runs. Nodes merge
 * their {@link io.rhizome.scheduler.rollout.RolloutProgress}, so none of them coordinates.
 *
 * <p>Depends on gossip's value types. Has no threads, clocks or IO.
 */
@NullMarked
package io.rhizome.scheduler.rollout;

import org.jspecify.annotations.NullMarked;
