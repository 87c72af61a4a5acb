// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import io.rhizome.gossip.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Does a dishonest relay's work: copies a circuit's bytes to a server and back, and records them.
 */
final class Wiretap implements AutoCloseable {
  private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
  private final ExecutorService threads = Executors.newFixedThreadPool(2);
  private final SocketChannel circuit;
  private final SocketChannel server;
  private volatile boolean changesAnswers;

  Wiretap(SocketChannel circuit, Endpoint to) throws IOException {
    this.circuit = circuit;
    this.server = SocketChannel.open(new InetSocketAddress(to.host(), to.port()));
    threads.execute(() -> copy(circuit, server, false));
    threads.execute(() -> copy(server, circuit, true));
  }

  /** Flips the last bit of each later read from the server. */
  void changeAnswers() {
    changesAnswers = true;
  }

  /** Returns the bytes of both directions, one character for each. */
  String text() {
    return recorded.toString(StandardCharsets.ISO_8859_1);
  }

  private void copy(SocketChannel from, SocketChannel to, boolean answers) {
    byte[] bytes = new byte[64 << 10];
    try {
      for (int count; (count = from.read(ByteBuffer.wrap(bytes))) > 0; ) {
        recorded.write(bytes, 0, count);
        if (answers && changesAnswers) {
          bytes[count - 1] ^= 1;
        }
        to.write(ByteBuffer.wrap(bytes, 0, count));
      }
    } catch (IOException e) {
      // One end has closed its connection.
    }
  }

  @Override
  public void close() throws IOException {
    threads.shutdownNow();
    circuit.close();
    server.close();
  }
}
