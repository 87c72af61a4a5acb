// SPDX-License-Identifier: Apache-2.0
/**
 * Compares variants of scenarios: each combination of scenario, router, placement rule and swept
 * values runs once for each seed. Depends on the simulator and on {@code cli.input} and {@code
 * cli.plot}. Start reading at {@link io.rhizome.simulator.cli.compare.Variants}, then {@link
 * io.rhizome.simulator.cli.compare.PolicyRuns}.
 *
 * <p>An experiment: {@code RunCommand} -> {@code Variants} -> {@code PolicyRuns} -> {@code
 * PolicyReport}, {@code RunFiles} and {@code PlotReport}.
 */
@NullMarked
package io.rhizome.simulator.cli.compare;

import org.jspecify.annotations.NullMarked;
