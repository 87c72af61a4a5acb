// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.Load;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.ConnectProcess;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ControlGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Restarts three loaded nodes in turn. Each has a processor quota of its own, because nodes that
 * share cores would lose no capacity while one of them is down.
 */
final class RestartRow implements MeshRow<PoolMesh> {
  private static final int NODES = 3;

  /** Leaves half a core of two to the client and {@code connect}. */
  private static final double CORES = 0.5;

  private static final int CAPACITY_CLIENTS = 12;
  private static final RaceInput PASSAGE =
      new RaceInput.Texts(1, 200, 200, "a passage of 200 words");
  private static final Duration TURN = Duration.ofSeconds(10);
  private static final Duration STOP_LIMIT = Duration.ofMinutes(2);

  @Override
  public String name() {
    return "restart";
  }

  @Override
  public Object kind() {
    return name();
  }

  private static int capacityTurns(Scale scale) {
    return scale.of(6, 2);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    %d nodes with %.1f cores each get %s a request, through `rhizome connect`.
    Their capacity is the best of %d turns of %d s with %d clients. Requests then arrive at half that
    rate, in an open loop and without retries. Each node gets SIGTERM and starts again, as soon as
    the one before has said `ready:`. The load begins one turn earlier, and ends one turn later.
    """
        .formatted(
            NODES,
            CORES,
            PASSAGE.description(),
            capacityTurns(scale),
            TURN.toSeconds(),
            CAPACITY_CLIENTS)
        .lines()
        .toList();
  }

  @Override
  public Optional<String> skipReason() throws InterruptedException {
    return new MinilmRow().skipReason().or(ControlGroup::missing);
  }

  @Override
  public PoolMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return PoolMesh.startWithQuotas(checkout, NODES, CORES);
  }

  @Override
  public Readings run(PoolMesh pool, Scale scale) throws IOException, InterruptedException {
    LocalMesh mesh = pool.mesh();
    pool.loadEverywhere();
    pool.send(PASSAGE);
    pool.enterAt(mesh.own(ConnectProcess.start(mesh, 1)).port());
    double capacity = measureCapacity(pool, scale);
    List<Future<Double>> millis = new ArrayList<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Load load = new Load()) {
      load.addAtRate(
          System.nanoTime(),
          Math.round(1e9 / (capacity / 2)),
          number -> millis.add(threads.submit(() -> pool.send(PASSAGE))));
      Thread.sleep(TURN.toMillis());
      for (int i = 1; i <= NODES; i++) {
        mesh.node(i).terminate();
        mesh.node(i).awaitExit(STOP_LIMIT);
        note("node-%d is ready after %d s".formatted(i, mesh.restart(i).toSeconds()));
      }
      Thread.sleep(TURN.toMillis());
    } finally {
      threads.shutdown();
    }
    double slowest = awaitSlowest(millis);
    return pool.takeFaults()
        .with("capacity", capacity)
        .with("requests", millis.size())
        .with("slowest_ms", slowest);
  }

  /** Returns the most answers a second. */
  private double measureCapacity(PoolMesh pool, Scale scale)
      throws IOException, InterruptedException {
    double best = 0;
    for (int turn = 0; turn < capacityTurns(scale); turn++) {
      try (RaceClients clients =
          new RaceClients(CAPACITY_CLIENTS, pool.request(PASSAGE)::repeatUntil)) {
        Thread.sleep(TURN.toMillis());
        double perSecond = 1_000 / clients.finish();
        note("%.1f answers a second".formatted(perSecond));
        best = Math.max(best, perSecond);
      }
    }
    return best;
  }

  /** Waits for all requests. Returns the longest time of one, or NaN if one has failed. */
  private static double awaitSlowest(List<Future<Double>> millis)
      throws IOException, InterruptedException {
    double slowest = 0;
    try {
      for (Future<Double> each : millis) {
        slowest = Math.max(slowest, each.get());
      }
    } catch (ExecutionException e) {
      throw new IOException("an answer could not be checked: " + e.getCause(), e);
    }
    return slowest;
  }
}
