// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds the engine whose first token would come first. Knows the speed of each engine, and all
 * requests with the lengths of their answers, as they all pass through it. Not thread-safe.
 */
final class OmniscientRouter {
  /** A request in flight. */
  private record Open(Chat chat, int tokens) {
    int left() {
      return Math.max(0, tokens - chat.tokens());
    }
  }

  private record Engine(int port, double slowness, List<Open> open) {}

  private final int slots;
  private final double prefillMillis;
  private final double stepMillis;
  private final List<Engine> engines = new ArrayList<>();

  /**
   * Creates a router for engines with {@code slots} slots. The times are those of a fast engine.
   */
  OmniscientRouter(int slots, double prefillMillis, double stepMillis) {
    this.slots = slots;
    this.prefillMillis = prefillMillis;
    this.stepMillis = stepMillis;
  }

  /** Adds an engine that takes {@code slowness} times as long as a fast one. */
  void add(int port, double slowness) {
    engines.add(new Engine(port, slowness, new ArrayList<>()));
  }

  /** Sends a request to the best engine. */
  Chat send(ChatClient client, ChatRequest request) {
    engines.forEach(engine -> engine.open.removeIf(one -> one.chat.ended().isDone()));
    Engine best = engines.stream().min(Comparator.comparingDouble(this::millis)).orElseThrow();
    Chat chat = client.open(best.port, request);
    best.open.add(new Open(chat, request.tokens()));
    return chat;
  }

  /** Estimates the time to first token of an additional request. */
  private double millis(Engine engine) {
    // Steps until each slot is free, once all that came before have their slots.
    PriorityQueue<Integer> busy = new PriorityQueue<>();
    int prefills = 1;
    for (Open open : engine.open) {
      int from = busy.size() < slots ? 0 : busy.remove();
      busy.add(from + open.left());
      prefills += open.chat.tokens() == 0 ? 1 : 0;
    }
    int wait = busy.size() < slots ? 0 : busy.element();
    return engine.slowness * (prefills * prefillMillis + (wait + 1) * stepMillis);
  }
}
