// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import java.time.Duration;

/**
 * What every feature gets from its node. Each feature extends this interface by the further parts
 * that it uses, under the names that {@code SharedParts} gives and describes. A feature that needs
 * another feature takes it as an argument of its constructor.
 */
public interface FeatureContext {
  NodeId id();

  /** The clocks, randomness, timers and threads. */
  NodeRuntime runtime();

  /** Closes what a feature adds to it, in reverse order. */
  ShutdownSequence shutdown();

  /**
   * Repeats a task until the node stops; see {@link NodeRuntime#every}. Call it during the start.
   */
  default void every(Duration period, Runnable task) {
    shutdown().add(runtime().every(period, task));
  }
}
