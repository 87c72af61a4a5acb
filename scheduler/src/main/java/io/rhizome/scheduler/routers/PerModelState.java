// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/** Router state per model, for at most {@value #MAX_MODELS} models. Thread-safe. */
final class PerModelState<S> {
  private static final int MAX_MODELS = 4_096;

  private final ConcurrentMap<String, S> states = new ConcurrentSkipListMap<>();
  private final Supplier<S> fresh;

  PerModelState(Supplier<S> fresh) {
    this.fresh = fresh;
  }

  /** Returns a model's state. Beyond the limit, returns fresh state that is not retained. */
  S of(String model) {
    S known = states.get(model);
    if (known != null) {
      return known;
    }
    return states.size() < MAX_MODELS
        ? states.computeIfAbsent(model, name -> fresh.get())
        : fresh.get();
  }
}
