// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the inputs between a source and its sinks: some run, and one waits. A live source's newer
 * input replaces the waiting one, so a result is never older than its own run and one frame's wait.
 * Other sources must wait. Inputs leave in the order of their arrival. Not thread-safe.
 */
final class InputWindow<T> {
  /** The fate of an offered input. */
  enum Offer {
    TAKEN,
    /** The input was taken, and the one that waited was dropped. */
    REPLACED,
    /** The input must be offered again after another has started. */
    REFUSED
  }

  private final int concurrency;
  private final boolean live;
  private final Deque<T> running = new ArrayDeque<>();
  private @Nullable T waiting;

  InputWindow(int concurrency, boolean live) {
    this.concurrency = concurrency;
    this.live = live;
  }

  Offer offer(T input) {
    if (waiting != null && !live) {
      return Offer.REFUSED;
    }
    Offer offer = waiting == null ? Offer.TAKEN : Offer.REPLACED;
    waiting = input;
    return offer;
  }

  Optional<T> waiting() {
    return Optional.ofNullable(waiting);
  }

  /** Moves the waiting input to the running ones, if there is one and there is room. */
  Optional<T> start() {
    T next = waiting;
    if (next == null || running.size() == concurrency) {
      return Optional.empty();
    }
    waiting = null;
    running.add(next);
    return Optional.of(next);
  }

  /** The running input that must leave first. */
  Optional<T> oldest() {
    return Optional.ofNullable(running.peek());
  }

  void removeOldest() {
    running.remove();
  }

  List<T> running() {
    return List.copyOf(running);
  }
}
