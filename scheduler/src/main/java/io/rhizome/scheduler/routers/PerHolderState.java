// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Immutable router state per model and holder. Keeps at most {@value #MAX_HOLDERS} entries and
 * evicts the least recently updated.
 *
 * <p>Thread-safe. The update function runs under the lock.
 */
final class PerHolderState<S> {
  static final int MAX_HOLDERS = 65_536;

  private final Map<Key, S> states = new LinkedHashMap<>();
  private final S initial;

  private record Key(String model, NodeId holder) {}

  PerHolderState(S initial) {
    this.initial = initial;
  }

  /** Returns the holder's state, or the initial state if it has none. */
  synchronized S of(String model, NodeId holder) {
    return states.getOrDefault(new Key(model, holder), initial);
  }

  /** Updates the holder's state. */
  synchronized void update(String model, NodeId holder, UnaryOperator<S> update) {
    Key key = new Key(model, holder);
    S known = states.remove(key);
    states.put(key, update.apply(known == null ? initial : known));
    if (states.size() > MAX_HOLDERS) {
      states.remove(states.keySet().iterator().next());
    }
  }
}
