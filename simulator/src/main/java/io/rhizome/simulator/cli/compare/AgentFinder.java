// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.hop.NextHopSource;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/** Resolves the routers that are programs outside the simulator. */
public interface AgentFinder {
  /**
   * Returns the program that a value of {@code --router} selects; empty for a Java router.
   *
   * @throws IllegalArgumentException if it selects a program that cannot be used
   */
  Optional<Agent.Source> find(String router);

  /**
   * Like {@link #find} for a value of {@code --next-hop}. The function starts the program for a
   * seed.
   */
  default Optional<LongFunction<NextHopSource>> findNextHops(String router) {
    return Optional.empty();
  }

  /** Returns the further arguments that the replay of such a router needs. */
  default List<String> replayArguments() {
    return List.of();
  }
}
