// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Threads that each repeat some work from their creation until {@link #finish}. */
final class RaceClients implements AutoCloseable {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<Integer>> counts = new ArrayList<>();
  private final AtomicBoolean done = new AtomicBoolean();
  private final long startNanos = System.nanoTime();

  /** The work of one thread. */
  interface Work {
    /** Returns the number of repetitions. */
    int repeatUntil(BooleanSupplier done) throws IOException;
  }

  RaceClients(int clients, Work work) {
    for (int i = 0; i < clients; i++) {
      counts.add(threads.submit(() -> work.repeatUntil(done::get)));
    }
  }

  /** Keeps each core busy with one thread. */
  static RaceClients spinning() {
    return new RaceClients(
        Runtime.getRuntime().availableProcessors(),
        done -> {
          while (!done.getAsBoolean()) {
            // Without a spin hint, at which a hypervisor may take the core away.
          }
          return 1;
        });
  }

  /** Waits for the work in flight, and returns the elapsed milliseconds over all repetitions. */
  double finish() throws IOException, InterruptedException {
    done.set(true);
    int total = 0;
    try {
      for (Future<Integer> count : counts) {
        total += count.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a request failed: " + e.getCause(), e);
    }
    return (System.nanoTime() - startNanos) / 1e6 / total;
  }

  @Override
  public void close() {
    done.set(true);
    threads.shutdown();
  }
}
