// SPDX-License-Identifier: Apache-2.0
/**
 * The interface of users' placement rules. Depends on the scheduler's value types, and not on the
 * planner that calls it. Start reading at {@link io.rhizome.scheduler.placers.Placer}.
 *
 * <p>A rule from a jar: {@code Plugins} -> {@code KnownRules} -> {@code DocumentPlacers} -> {@code
 * GuardedPlacer} -> {@code ReplicaSearch}.
 */
@NullMarked
package io.rhizome.scheduler.placers;

import org.jspecify.annotations.NullMarked;
