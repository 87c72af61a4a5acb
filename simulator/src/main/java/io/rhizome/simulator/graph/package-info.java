// SPDX-License-Identifier: Apache-2.0
/**
 * The graphs of mesh scenarios: which sites have a link, and when. Start reading at {@link
 * io.rhizome.simulator.graph.Graph}. Depends on no other part of the simulator, and opens no files.
 */
@NullMarked
package io.rhizome.simulator.graph;

import org.jspecify.annotations.NullMarked;
