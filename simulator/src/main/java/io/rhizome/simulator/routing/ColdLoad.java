// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Failure;
import java.util.ArrayList;
import java.util.List;

/**
 * Loads the model on demand at one node. The first request starts the load and later ones wait for
 * it. The load continues even if all requests stop waiting.
 */
final class ColdLoad {
  /** The maximum number of waiting requests, as in the daemon. */
  static final int MAX_WAITING = 1_024;

  private final RoutedNode node;
  private final List<SimulatedRun> waiting = new ArrayList<>();
  private boolean loaded;
  private boolean loading;

  ColdLoad(RoutedNode node, boolean loaded) {
    this.node = node;
    this.loaded = loaded;
  }

  boolean isLoaded() {
    return loaded;
  }

  /** Offers the run once the model is loaded, and starts the load if necessary. */
  void await(SimulatedRun run) {
    if (loaded) {
      node.offer(run);
    } else if (waiting.size() >= MAX_WAITING) {
      run.failed(Failure.Kind.OVERLOADED, MAX_WAITING + " requests wait for it to be loaded");
    } else {
      waiting.add(run);
      begin();
    }
  }

  /** Removes a waiting run. Returns false if it was not waiting. */
  boolean leave(SimulatedRun run) {
    return waiting.remove(run);
  }

  private void begin() {
    if (loading) {
      return;
    }
    loading = true;
    node.mesh.observer().onLoad(node.number);
    long due = node.now() + node.mesh.setup().loadNanos();
    node.mesh.queue().at(due, () -> node.runOrDefer(this::ended));
  }

  private void ended() {
    if (node.down) {
      return;
    }
    loaded = true;
    node.mesh.announceLoaded(node);
    List<SimulatedRun> runs = List.copyOf(waiting);
    waiting.clear();
    runs.forEach(node::offer);
  }

  /** Drops all waiting runs when the node is killed. */
  void clear() {
    waiting.clear();
  }
}
