// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.agent.Agent;
import java.util.List;
import java.util.Optional;

/** Resolves the routers that are programs outside the simulator. */
public interface AgentFinder {
  /**
   * Returns the program that a value of {@code --router} selects; empty for a Java router.
   *
   * @throws IllegalArgumentException if it selects a program that cannot be used
   */
  Optional<Agent.Source> find(String router);

  /** Returns the further arguments that the replay of such a router needs. */
  default List<String> replayArguments() {
    return List.of();
  }
}
