// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that show the nodes of a running mesh: {@code nodes}, {@code status} and {@code
 * top}. Start reading at {@link io.rhizome.node.cli.mesh.NodesCommand}.
 */
@NullMarked
package io.rhizome.node.cli.mesh;

import org.jspecify.annotations.NullMarked;
