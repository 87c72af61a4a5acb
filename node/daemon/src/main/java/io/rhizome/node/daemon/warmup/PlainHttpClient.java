// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.netty.util.NetUtil;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Posts requests over one connection of HTTP/1.1, and skips their responses. Java would spend as
 * much time on compiling the JDK's client as on the server. Blocks; not thread-safe.
 */
final class PlainHttpClient implements Closeable {
  private final InetSocketAddress server;
  private final int timeoutMillis;
  private @Nullable Socket socket;
  private InputStream in = InputStream.nullInputStream();

  PlainHttpClient(InetSocketAddress server, Duration timeout) {
    this.server = server;
    this.timeoutMillis = (int) timeout.toMillis();
  }

  /**
   * Returns the bytes of a request.
   *
   * @param headers further header lines, each with its line end
   */
  byte[] encode(String path, String headers, String body) {
    String head = "POST " + path + " HTTP/1.1\r\nHost: " + NetUtil.toSocketAddressString(server);
    return (head + "\r\n" + headers + "Content-Length: " + body.length() + "\r\n\r\n" + body)
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Sends a request, and reads its whole response. Fails unless that has the status 200. */
  void post(byte[] request) throws IOException {
    if (socket == null) {
      socket = new Socket(Proxy.NO_PROXY);
      socket.connect(server, timeoutMillis);
      socket.setSoTimeout(timeoutMillis);
      socket.setTcpNoDelay(true);
      in = new BufferedInputStream(socket.getInputStream());
    }
    socket.getOutputStream().write(request);
    String status = readLine();
    if (!status.startsWith("HTTP/1.1 200")) {
      throw new IOException("a stand-in answered " + status);
    }
    int length = -1;
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      if (line.startsWith("content-length: ")) {
        length = Integer.parseInt(line, line.indexOf(' ') + 1, line.length(), 10);
      }
    }
    if (length >= 0) {
      in.skipNBytes(length);
      return;
    }
    do {
      length = Integer.parseInt(readLine(), 16);
      in.skipNBytes(length + 2L);
    } while (length > 0);
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("a stand-in closed the connection");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  /** Closes the connection. The next request opens another. */
  @Override
  public void close() throws IOException {
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }
}
