// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Loads models on demand at one node. The first request starts a load, and later ones wait for it.
 * The load continues even if all requests stop waiting.
 */
public final class ColdLoads {
  /** The most requests that wait for one model, as in the daemon. */
  public static final int MAX_WAITING = 1_024;

  private final RequestNode node;
  private final SortedMap<String, List<Runnable>> waiting = new TreeMap<>();

  ColdLoads(RequestNode node) {
    this.node = node;
  }

  boolean hasRoom(String model) {
    return waiting.getOrDefault(model, List.of()).size() < MAX_WAITING;
  }

  /** Runs an action when the load has ended. The returned action ends the wait. */
  Runnable await(String model, Runnable ended) {
    boolean loading = waiting.containsKey(model);
    List<Runnable> actions = waiting.computeIfAbsent(model, first -> new ArrayList<>());
    actions.add(ended);
    if (!loading) {
      node.load(
          model,
          node.ifRunning(() -> {
            waiting.remove(model);
            List.copyOf(actions).forEach(Runnable::run);
          }));
    }
    return () -> actions.remove(ended);
  }
}
