// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A link on loopback to a broker, which is slow in both directions and can lose one. */
final class BrokerLink implements AutoCloseable {
  private static final int CHUNK_BYTES = 1_000;

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final URI broker;
  private final long bytesPerSecond;
  private volatile boolean deaf;

  BrokerLink(String brokerUrl, long bytesPerSecond) throws IOException {
    this.broker = URI.create(brokerUrl);
    this.bytesPerSecond = bytesPerSecond;
    threads.execute(this::accept);
  }

  String url() {
    return "mqtt://127.0.0.1:" + server.getLocalPort();
  }

  /** Discards all that clients send to the broker, or passes it again. */
  void setDeaf(boolean deaf) {
    this.deaf = deaf;
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket client = server.accept();
        threads.execute(() -> serve(client));
      } catch (IOException e) {
        // The link was closed.
      }
    }
  }

  private void serve(Socket client) {
    try (client;
        Socket upstream = new Socket(broker.getHost(), broker.getPort())) {
      threads.execute(() -> copy(client, upstream, () -> deaf));
      copy(upstream, client, () -> false);
    } catch (IOException e) {
      // The broker is away, and the client sees its connection end.
    }
  }

  private void copy(Socket from, Socket to, BooleanSupplier loses) {
    byte[] chunk = new byte[CHUNK_BYTES];
    try (to) {
      for (int count; (count = from.getInputStream().read(chunk)) >= 0; ) {
        TimeUnit.NANOSECONDS.sleep(TimeUnit.SECONDS.toNanos(count) / bytesPerSecond);
        if (!loses.getAsBoolean()) {
          to.getOutputStream().write(chunk, 0, count);
        }
      }
    } catch (IOException | InterruptedException e) {
      // Closing the other side passes the end on.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    threads.shutdownNow();
  }
}
