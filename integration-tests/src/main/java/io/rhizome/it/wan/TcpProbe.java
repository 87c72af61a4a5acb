// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.io.IOException;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Measures a path with plain TCP, as a reference for what nodes achieve on it. */
public final class TcpProbe {
  /** Ends a copy over a link that has stopped. */
  private static final Duration SILENCE_LIMIT = Duration.ofMinutes(3);

  private TcpProbe() {}

  /** Returns the time of a TCP handshake. */
  public static Duration roundTrip(WanHost from, WanHost to) throws IOException {
    try (ServerSocket listener = to.listen(0)) {
      long start = System.nanoTime();
      from.connect(to.address(), listener.getLocalPort()).close();
      return Duration.ofNanos(System.nanoTime() - start);
    }
  }

  /** Returns the time in which the target connects to the source and receives that many bytes. */
  public static Duration download(WanHost target, WanHost source, int bytes)
      throws IOException, InterruptedException {
    try (ServerSocket listener = source.listen(0)) {
      FutureTask<Integer> sending =
          new FutureTask<>(() -> {
            try (Socket socket = listener.accept()) {
              socket.getOutputStream().write(new byte[bytes]);
              return bytes;
            }
          });
      new Thread(sending, "tcp-probe").start();
      long start = System.nanoTime();
      try (Socket socket = target.connect(source.address(), listener.getLocalPort())) {
        socket.setSoTimeout((int) SILENCE_LIMIT.toMillis());
        long received = socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        if (received != sending.get()) {
          throw new IOException("received " + received + " of " + bytes + " bytes");
        }
      }
      return Duration.ofNanos(System.nanoTime() - start);
    } catch (ExecutionException e) {
      throw new IOException("cannot send from " + source.name(), e.getCause());
    }
  }
}
