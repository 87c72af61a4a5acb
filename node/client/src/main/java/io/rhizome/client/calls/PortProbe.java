// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** Detects whether a port uses TLS, for addresses without a scheme. */
public final class PortProbe {
  private static final int CONNECT_MILLIS = 3_000;
  private static final int ANSWER_MILLIS = 3_000;

  /** The first bytes of an HTTP/2 client, with an empty SETTINGS frame: RFC 9113, 3.4. */
  private static final byte[] GREETING =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

  private PortProbe() {}

  /**
   * Returns whether the port uses TLS. Returns false if it is unreachable; the next call reports
   * that.
   */
  public static boolean speaksTls(Endpoint endpoint) {
    try (Socket socket = new Socket()) {
      try {
        socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), CONNECT_MILLIS);
      } catch (IOException e) {
        return false;
      }
      socket.setSoTimeout(ANSWER_MILLIS);
      socket.getOutputStream().write(GREETING);
      // An HTTP/2 response starts with a zero length byte, HTTP/1.1 with 'H'. A TLS server sends
      // an alert or closes.
      int first = socket.getInputStream().read();
      return first != 0 && first != 'H';
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException e) {
      return true;
    }
  }
}
