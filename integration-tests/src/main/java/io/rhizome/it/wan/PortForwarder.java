// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.io.Closeable;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards connections between the network of this JVM and that of a host. */
final class PortForwarder implements AutoCloseable {
  static final int BACKLOG = 1024;

  private final ServerSocket listener;
  private final NetworkNamespace.Opener<Socket> dialer;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /** Passes each connection of {@code listener} on to one that {@code dialer} opens. */
  PortForwarder(ServerSocket listener, NetworkNamespace.Opener<Socket> dialer) {
    this.listener = listener;
    this.dialer = dialer;
    startThread(this::accept);
  }

  int port() {
    return listener.getLocalPort();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        sockets.add(client);
        startThread(() -> forward(client));
      }
    } catch (IOException e) {
      close();
    }
  }

  private void forward(Socket client) {
    try (client;
        Socket server = dialer.open()) {
      client.setTcpNoDelay(true);
      startThread(() -> copy(client, server));
      server.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      // The client learns of it from its closed connection.
    } finally {
      sockets.remove(client);
    }
  }

  private static void copy(Socket client, Socket server) {
    try {
      client.getInputStream().transferTo(server.getOutputStream());
      server.shutdownOutput();
    } catch (IOException e) {
      closeQuietly(server);
    }
  }

  private static void startThread(Runnable task) {
    Thread thread = new Thread(task, "wan-forwarder");
    thread.setDaemon(true);
    thread.start();
  }

  private static void closeQuietly(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The descriptor is released all the same.
    }
  }

  @Override
  public void close() {
    closeQuietly(listener);
    sockets.forEach(PortForwarder::closeQuietly);
  }
}
