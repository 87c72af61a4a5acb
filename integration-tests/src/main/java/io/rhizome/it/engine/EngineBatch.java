// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Models continuous batching. In each step, every sequence in the batch gets one token. A joining
 * sequence lengthens the step by the prefill time of its uncached prompt tokens. The caller keeps
 * the clock.
 */
final class EngineBatch {
  private final EngineProfile profile;
  private final PrefixCache cache;
  private final Deque<Generation> waiting = new ArrayDeque<>();
  private final List<Generation> running = new ArrayList<>();

  EngineBatch(EngineProfile profile) {
    this.profile = profile;
    this.cache = new PrefixCache(profile.cacheTokens());
  }

  void add(Generation generation) {
    waiting.add(generation);
  }

  /** Removes a sequence. Returns false if it was neither running nor waiting. */
  boolean remove(Generation generation) {
    return running.remove(generation) || waiting.remove(generation);
  }

  /** Admits waiting sequences into free slots and returns the duration of the next step. */
  long beginStepNanos() {
    double millis = profile.stepMillis();
    while (running.size() < profile.slots() && !waiting.isEmpty()) {
      Generation next = waiting.remove();
      int cached = cache.put(next.prompt());
      next.admit(cached);
      millis += (next.promptTokens() - cached) * 1e3 / profile.prefillPerSecond();
      running.add(next);
    }
    return (long) ((millis + profile.stepMillisEach() * running.size()) * 1e6);
  }

  /** Returns a copy of the list of running sequences. */
  List<Generation> running() {
    return List.copyOf(running);
  }

  int waiting() {
    return waiting.size();
  }

  boolean isEmpty() {
    return running.isEmpty() && waiting.isEmpty();
  }
}
