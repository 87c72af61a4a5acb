// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome sim}: runs scenario files and writes the results. No other part of the simulator
 * opens files.
 *
 * <p>The launcher finds the command as the {@link java.util.spi.ToolProvider} named {@code sim}.
 * Start reading at {@link io.rhizome.simulator.cli.SimTool}.
 */
@NullMarked
package io.rhizome.simulator.cli;

import org.jspecify.annotations.NullMarked;
