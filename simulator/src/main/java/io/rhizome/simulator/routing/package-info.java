// SPDX-License-Identifier: Apache-2.0
/**
 * Sets up and measures scenarios of kind routing, which judge a router alone. Their nodes run the
 * same requests over the same links as those of a mesh. They are told all holders and round trips,
 * so they need no gossip, and a run may have thousands of them.
 *
 * <p>Start reading at {@link io.rhizome.simulator.routing.Trial}, then {@link
 * io.rhizome.simulator.routing.RoutingMesh}. Depends on the packages {@code request} and {@code
 * link}.
 */
@NullMarked
package io.rhizome.simulator.routing;

import org.jspecify.annotations.NullMarked;
