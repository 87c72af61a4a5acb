// SPDX-License-Identifier: Apache-2.0
/**
 * Scenarios describe a mesh, a timeline of faults and expectations, as YAML and as records.
 *
 * <p>Start reading at {@link io.rhizome.simulator.scenario.Scenario}. {@link
 * io.rhizome.simulator.scenario.ScenarioReader} parses a scenario, and {@link
 * io.rhizome.simulator.scenario.ScenarioRun} runs it with one seed. {@link
 * io.rhizome.simulator.scenario.RoutingScenario} compares routers. May depend on the simulator and
 * Jackson; opens no files.
 */
@NullMarked
package io.rhizome.simulator.scenario;

import org.jspecify.annotations.NullMarked;
