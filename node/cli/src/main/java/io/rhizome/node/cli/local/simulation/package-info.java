// SPDX-License-Identifier: Apache-2.0
/**
 * Lends the simulator the daemon's classes that interpret policy documents, so that a document
 * means the same on simulated and on real nodes. Start reading at {@link
 * io.rhizome.node.cli.local.simulation.DocumentReader}.
 */
@NullMarked
package io.rhizome.node.cli.local.simulation;

import org.jspecify.annotations.NullMarked;
