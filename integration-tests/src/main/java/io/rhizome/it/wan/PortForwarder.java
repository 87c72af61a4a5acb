// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards connections from a loopback port of this JVM to a loopback port of a host. */
final class PortForwarder implements AutoCloseable {
  private static final int BACKLOG = 1024;

  private final ServerSocket listener;
  private final WanHost host;
  private final int hostPort;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /** Listens on {@code localPort}, or on a free port if that is 0. */
  PortForwarder(int localPort, WanHost host, int hostPort) throws IOException {
    this.listener = new ServerSocket(localPort, BACKLOG, InetAddress.getLoopbackAddress());
    this.host = host;
    this.hostPort = hostPort;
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
        Socket server = host.connect("127.0.0.1", hostPort)) {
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
