// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

/**
 * The content of a scenario file, whose {@code kind} is {@code gossip} (the default), {@code
 * routing} or {@code mesh}.
 */
public sealed interface AnyScenario permits Scenario, RoutingScenario, MeshScenario {
  /** Returns the scenario's short name. */
  String name();

  /** Returns a one-sentence description. */
  String about();
}
