// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;

/** Holds the mesh port of a stopped node, and notes whether anything arrives there. */
final class StandInPorts implements AutoCloseable {
  private final ServerSocket tcp = new ServerSocket();
  private final DatagramChannel udp = DatagramChannel.open();
  private volatile boolean connected;

  StandInPorts(NodeConfig.Listen listen) throws IOException {
    InetSocketAddress address = new InetSocketAddress(listen.bind(), listen.port());
    try {
      tcp.bind(address);
      udp.bind(address).configureBlocking(false);
    } catch (IOException e) {
      close();
      throw e;
    }
    Thread acceptor = new Thread(this::accept, "rhizome-doctor");
    acceptor.setDaemon(true);
    acceptor.start();
  }

  /** Closes each connection at once, so that the peer does not wait for a handshake. */
  private void accept() {
    try {
      while (true) {
        Socket accepted = tcp.accept();
        connected = true;
        accepted.close();
      }
    } catch (IOException closed) {
      // The check has ended.
    }
  }

  boolean sawTcp() {
    return connected;
  }

  boolean sawUdp() throws IOException {
    return udp.receive(ByteBuffer.allocate(1)) != null;
  }

  @Override
  public void close() throws IOException {
    try (udp) {
      tcp.close();
    }
  }
}
