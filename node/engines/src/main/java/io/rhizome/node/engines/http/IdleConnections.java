// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The connections of one event loop that wait for a request. Confined to that loop. */
final class IdleConnections {
  /** The connections to each engine, the longest idle first. */
  private final Map<EngineAddress, Deque<EngineConnection>> byEngine = new HashMap<>();

  void add(EngineAddress engine, EngineConnection connection) {
    byEngine.computeIfAbsent(engine, first -> new ArrayDeque<>()).addLast(connection);
  }

  /** Takes the connection that was used last, so that spare ones expire. Null if there is none. */
  @Nullable EngineConnection take(EngineAddress engine) {
    Deque<EngineConnection> waiting = byEngine.get(engine);
    while (waiting != null && !waiting.isEmpty()) {
      EngineConnection connection = waiting.removeLast();
      if (connection.isOpen()) {
        return connection;
      }
    }
    return null;
  }

  /** Forgets a connection that has closed, whether it was idle or not. */
  void remove(EngineAddress engine, EngineConnection connection) {
    Deque<EngineConnection> waiting = byEngine.get(engine);
    if (waiting != null) {
      waiting.remove(connection);
      if (waiting.isEmpty()) {
        byEngine.remove(engine);
      }
    }
  }
}
