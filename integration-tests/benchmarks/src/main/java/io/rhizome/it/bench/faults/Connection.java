// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.grpc.ManagedChannel;
import io.netty.channel.EventLoopGroup;
import io.rhizome.it.bench.BenchEventLoops;
import io.rhizome.it.bench.ClientChannels;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A connection to a node's public port on loopback. All its calls run on one event loop.
 * Thread-safe.
 */
final class Connection implements AutoCloseable {

  private final EventLoopGroup loop = BenchEventLoops.epoll("faults-client", 1);
  private final ManagedChannel channel;

  private Connection(int port) {
    channel = ClientChannels.to(port, loop);
  }

  /** Opens connections and waits until they are ready, so that no latency includes setup. */
  static List<Connection> open(int port, int count) {
    List<Connection> connections = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      connections.add(new Connection(port));
    }
    ClientChannels.awaitReady(connections.stream().map(Connection::channel).toList());
    return connections;
  }

  ManagedChannel channel() {
    return channel;
  }

  /** Runs the task on the event loop. */
  void execute(Runnable task) {
    loop.execute(task);
  }

  /** Runs the task on the event loop after a delay. */
  void schedule(Runnable task, long delayNanos) {
    var _ = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  /** Runs the task periodically on the event loop until the connection is closed. */
  void repeat(Runnable task, long periodNanos) {
    var _ = loop.scheduleAtFixedRate(task, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    BenchEventLoops.stop(loop);
  }
}
