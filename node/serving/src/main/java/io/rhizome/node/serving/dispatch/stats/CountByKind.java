// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.stats;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Keeps one counter per enum constant. Thread-safe; counting does not allocate. */
final class CountByKind<E extends Enum<E>> {
  private final Map<E, LongAdder> counts;

  CountByKind(Class<E> kinds) {
    Map<E, LongAdder> all = new EnumMap<>(kinds);
    for (E kind : kinds.getEnumConstants()) {
      all.put(kind, new LongAdder());
    }
    counts = Collections.unmodifiableMap(all);
  }

  private LongAdder of(E kind) {
    return Objects.requireNonNull(counts.get(kind));
  }

  void increment(E kind) {
    of(kind).increment();
  }

  long sum(E kind) {
    return of(kind).sum();
  }

  /** Returns the total of all kinds. */
  long sum() {
    return counts.values().stream().mapToLong(LongAdder::sum).sum();
  }
}
