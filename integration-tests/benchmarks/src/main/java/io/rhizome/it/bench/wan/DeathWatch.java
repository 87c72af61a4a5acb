// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Counts how often an observing node comes to list a member as dead. */
final class DeathWatch implements AutoCloseable {
  /** Less than the thin link's round trip, which a refutation from across it takes. */
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final FutureTask<Integer> deaths;

  /** Starts to poll the observers. Each death is described to {@code notes}. */
  DeathWatch(List<WanNode> observers, Consumer<String> notes) {
    deaths = new FutureTask<>(() -> watch(observers, notes));
    new Thread(deaths, "death-watch").start();
  }

  private int watch(List<WanNode> observers, Consumer<String> notes)
      throws IOException, InterruptedException {
    Map<WanNode, Set<String>> known = new HashMap<>();
    int count = 0;
    do {
      for (WanNode observer : observers) {
        Set<String> dead = ThreeSites.membersSeenAs("DEAD", observer);
        for (String member : dead) {
          if (!known.getOrDefault(observer, Set.of()).contains(member)) {
            notes.accept(observer.name() + " lists " + member + " as dead");
            count++;
          }
        }
        known.put(observer, dead);
      }
    } while (!stopped.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
    return count;
  }

  /** Stops, and returns the number of deaths. */
  int stop() throws IOException, InterruptedException {
    close();
    try {
      return deaths.get();
    } catch (ExecutionException e) {
      throw new IOException("cannot list the members: " + e.getCause(), e);
    }
  }

  @Override
  public void close() {
    stopped.countDown();
  }
}
