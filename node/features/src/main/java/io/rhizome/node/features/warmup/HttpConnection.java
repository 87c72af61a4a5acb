// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.warmup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;

/**
 * A connection that sends small requests to a stand-in node by HTTP/1.1. The classes of a full
 * client would take the warm-up's time, and stay in memory. Blocks; not thread-safe.
 */
final class HttpConnection implements AutoCloseable {
  private static final String HEAD_END = "\r\n\r\n";
  private static final String LENGTH = "\r\ncontent-length: ";
  private static final String LAST_CHUNK = "\r\n0\r\n\r\n";

  private final Socket socket = new Socket(Proxy.NO_PROXY);
  private final byte[] response = new byte[8 << 10];

  HttpConnection(InetSocketAddress address, Duration timeout) throws IOException {
    try {
      socket.setSoTimeout((int) timeout.toMillis());
      socket.connect(address, (int) timeout.toMillis());
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Posts JSON of ASCII characters, and reads the whole response. Fails unless that is a 200. */
  void post(String path, String json) throws IOException {
    String request =
        "POST "
            + path
            + " HTTP/1.1\r\nHost: 127.0.0.1\r\nUser-Agent: rhizome\r\nAccept-Encoding: gzip\r\n"
            + "Content-Type: application/json\r\nContent-Length: "
            + json.length()
            + HEAD_END
            + json;
    socket.getOutputStream().write(request.getBytes(ISO_8859_1));
    String text = "";
    while (!isComplete(text)) {
      int read =
          socket.getInputStream().read(response, text.length(), response.length - text.length());
      if (read <= 0) {
        throw new EOFException(path + " answered only: " + text);
      }
      text = new String(response, 0, text.length() + read, ISO_8859_1);
    }
    if (!text.startsWith("HTTP/1.1 200")) {
      throw new IOException(path + " answered: " + text);
    }
  }

  private static boolean isComplete(String text) {
    int headEnd = text.indexOf(HEAD_END);
    int header = text.indexOf(LENGTH);
    if (header < 0 || header > headEnd) {
      return text.endsWith(LAST_CHUNK);
    }
    int from = header + LENGTH.length();
    int bodyBytes = Integer.parseInt(text, from, text.indexOf('\r', from), 10);
    return text.length() >= headEnd + HEAD_END.length() + bodyBytes;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
