// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome plan}, which the launcher finds as the {@link java.util.spi.ToolProvider} named
 * {@code plan}.
 *
 * <p>Start reading at {@link io.rhizome.simulator.cli.plan.PlanSitesCommand}.
 *
 * <p>A choice of sites: {@code PlanSitesCommand} -> {@code PlaceFile} and {@code MatrixFile} ->
 * {@code SitePlanner}, with {@code ChosenSites}.
 */
@NullMarked
package io.rhizome.simulator.cli.plan;

import org.jspecify.annotations.NullMarked;
