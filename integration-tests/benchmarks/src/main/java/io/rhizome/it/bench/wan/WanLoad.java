// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.Load;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/** Clients that each send a request, pause, and send the next. They never retry. Thread-safe. */
public final class WanLoad implements AutoCloseable {
  private static final int MAX_ERRORS_SHOWN = 5;
  private static final Duration END_LIMIT = Duration.ofHours(1);

  private final Load load = new Load();
  private final Consumer<String> errors;
  private final Samples latencies = new Samples();

  /** The serving node of each response, in order. */
  private final List<String> servers = new ArrayList<>();

  private int remaining;
  private int failed;

  /**
   * Starts the clients.
   *
   * @param clients each sends one request, and returns the name of the node that served it
   * @param requests the number of requests after which the clients stop by themselves
   * @param errors receives the first errors
   */
  public WanLoad(
      List<Callable<String>> clients, Duration pause, int requests, Consumer<String> errors) {
    this.remaining = requests;
    this.errors = errors;
    for (Callable<String> client : clients) {
      load.add(pause, number -> send(client));
    }
  }

  private boolean send(Callable<String> client) {
    if (!claimRequest()) {
      return false;
    }
    long began = System.nanoTime();
    try {
      recordResponse(client.call(), System.nanoTime() - began);
    } catch (Exception e) {
      recordFailure(e);
    }
    return true;
  }

  private synchronized boolean claimRequest() {
    return remaining-- > 0;
  }

  private synchronized void recordResponse(String server, long nanos) {
    servers.add(server);
    latencies.add(nanos);
  }

  private synchronized void recordFailure(Exception error) {
    if (++failed <= MAX_ERRORS_SHOWN) {
      errors.accept("request " + ended() + " failed: " + error);
    }
  }

  /** Returns the number of requests that were answered or failed. */
  synchronized int ended() {
    return servers.size() + failed;
  }

  synchronized int answered() {
    return servers.size();
  }

  /** Returns true if the given nodes served the last {@code count} responses. */
  synchronized boolean lastServedBy(Set<String> nodes, int count) {
    return servers.size() >= count
        && nodes.containsAll(servers.subList(servers.size() - count, servers.size()));
  }

  /** Waits until the clients have sent all requests, and returns the readings. */
  public Readings finish() throws InterruptedException {
    if (load.awaitEnd(END_LIMIT) > 0) {
      throw new IllegalStateException("the clients did not end within " + END_LIMIT);
    }
    synchronized (this) {
      Samples sorted = Samples.merged(List.of(latencies));
      return new Readings()
          .with("requests", ended())
          .with("failed", failed)
          .with("p50_ms", servers.isEmpty() ? Double.NaN : sorted.quantile(0.5) / 1e6)
          .with("p95_ms", servers.isEmpty() ? Double.NaN : sorted.quantile(0.95) / 1e6)
          .with("slowest_ms", servers.isEmpty() ? Double.NaN : sorted.quantile(1) / 1e6);
    }
  }

  /** Lets the requests in flight end, and returns the readings. */
  public Readings stop() throws InterruptedException {
    close();
    return finish();
  }

  @Override
  public void close() {
    load.stop();
  }
}
