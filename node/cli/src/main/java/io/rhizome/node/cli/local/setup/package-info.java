// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that work on a node's directory: they write it, check it, run the node in this
 * process, and probe its health. Start reading at {@link
 * io.rhizome.node.cli.local.setup.InitCommand}.
 *
 * <p>A first run: {@code UpCommand} -> {@code FirstRun} -> {@code UserMesh}. A machine that joins
 * by a code gets the same node from {@code PairedMachine}.
 *
 * <p>A way out: {@code LeaveCommand} -> {@code LocalNode}, {@code Departure} and {@code
 * NodeRemains}.
 */
@NullMarked
package io.rhizome.node.cli.local.setup;

import org.jspecify.annotations.NullMarked;
