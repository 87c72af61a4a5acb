// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that show the nodes of a running mesh: {@code node ls}, {@code status} and {@code
 * mesh top}. Start reading at {@link io.rhizome.node.cli.mesh.NodesCommand}.
 */
@NullMarked
package io.rhizome.node.cli.mesh;

import org.jspecify.annotations.NullMarked;
