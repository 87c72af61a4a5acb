// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Detects whether a port uses TLS, for addresses without a scheme. */
public final class PortProbe {
  private static final int CONNECT_MILLIS = 3_000;

  /** A busy node that has just started needs seconds for its first answer. A call waits as long. */
  private static final int ANSWER_MILLIS = 10_000;

  /** The first bytes of an HTTP/2 client, with an empty SETTINGS frame: RFC 9113, 3.4. */
  private static final byte[] GREETING =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

  private PortProbe() {}

  /**
   * Returns whether the port uses TLS. Returns false if it is closed; the next call reports that. A
   * silent port may answer the next call, whose key must not cross a network in the clear. So it
   * counts as plain only on loopback.
   */
  public static boolean speaksTls(Endpoint endpoint) {
    return ask(endpoint, ANSWER_MILLIS).orElseGet(() -> !NodeAddress.isLoopback(endpoint.host()));
  }

  /** Returns whether the port accepts a connection. */
  static boolean isOpen(Endpoint endpoint) {
    try (Socket socket = new Socket()) {
      connect(socket, endpoint);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static void connect(Socket socket, Endpoint endpoint) throws IOException {
    socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), CONNECT_MILLIS);
  }

  /** Returns whether the port uses TLS; empty if it is silent. */
  static Optional<Boolean> ask(Endpoint endpoint, int answerMillis) {
    try (Socket socket = new Socket()) {
      try {
        connect(socket, endpoint);
      } catch (IOException e) {
        return e instanceof SocketTimeoutException ? Optional.empty() : Optional.of(false);
      }
      socket.setSoTimeout(answerMillis);
      socket.getOutputStream().write(GREETING);
      // An HTTP/2 response starts with a zero length byte, HTTP/1.1 with 'H'. A TLS server sends
      // an alert or closes.
      int first = socket.getInputStream().read();
      return Optional.of(first != 0 && first != 'H');
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(true);
    }
  }
}
