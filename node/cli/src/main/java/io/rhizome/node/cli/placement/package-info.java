// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that show placement, and that drain, pause and resume nodes. Reads documents through
 * {@code policy}. Start reading at {@link io.rhizome.node.cli.placement.PlacementStatusCommand}.
 */
@NullMarked
package io.rhizome.node.cli.placement;

import org.jspecify.annotations.NullMarked;
