// SPDX-License-Identifier: Apache-2.0
/**
 * Runs a whole mesh, in which gossip, routing, placement and transfers act together.
 *
 * <p>Start reading at {@link io.rhizome.simulator.mesh.MeshRun}. Policy documents are interpreted
 * by the daemon's classes, through {@link io.rhizome.simulator.mesh.SimulatedPolicy.Reader}. The
 * module {@code node/cli} provides that reader, so tests that run a mesh live there. May depend on
 * the other parts of the simulator; opens no files.
 *
 * <p>A scenario: {@code MeshFiles} -> {@code MeshWorld} -> {@code MeshRun} -> {@code MeshClient} ->
 * {@code SimRequest} -> {@code DispatchDriver}; policy comes through {@code DocumentReader} ->
 * {@code DaemonRules}.
 */
@NullMarked
package io.rhizome.simulator.mesh;

import org.jspecify.annotations.NullMarked;
