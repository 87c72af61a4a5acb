// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariant;

import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import java.util.Optional;

/** A safety property that must hold at all times. Each simulation needs its own instance. */
public interface Invariant {
  /**
   * Checks a single event, at a cost independent of the mesh size.
   *
   * @return the violation, if any
   */
  Optional<String> onEvent(Simulation mesh, SimNode observer, SwimEvent event);

  /**
   * Checks the whole mesh.
   *
   * @return the violation, if any
   */
  Optional<String> check(Simulation mesh);
}
