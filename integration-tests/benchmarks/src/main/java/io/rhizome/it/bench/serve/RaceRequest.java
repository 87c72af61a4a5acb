// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;

/**
 * A prepared HTTP request to one server on loopback. The client shares the cores with the servers,
 * and its cost would pull each ratio towards 1. So it uses a plain socket, with one write for a
 * request.
 */
final class RaceRequest {
  private static final Duration ANSWER_LIMIT = Duration.ofMinutes(3);

  private final int port;
  private final byte[] bytes;

  /** The server asks for a later attempt. */
  private static final class UnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    UnavailableException(String message) {
      super(message);
    }
  }

  RaceRequest(int port, String path, byte[] body, String... headers) {
    this.port = port;
    byte[] head =
        "POST %s HTTP/1.1\r\nHost: 127.0.0.1:%d\r\nContent-Length: %d\r\n%s\r\n\r\n"
            .formatted(path, port, body.length, String.join("\r\n", headers))
            .getBytes(UTF_8);
    bytes = ByteBuffer.allocate(head.length + body.length).put(head).put(body).array();
  }

  /** Returns the first successful answer. The server may still be loading the model. */
  JsonNode awaitAnswer() throws IOException {
    return new ObjectMapper()
        .readTree(
            Awaitility.await("the first answer")
                .atMost(ANSWER_LIMIT)
                .ignoreExceptionsInstanceOf(UnavailableException.class)
                .until(this::sendOnce, Objects::nonNull));
  }

  /** Sends the request on one connection, at least once, and returns the number of answers. */
  int repeatUntil(BooleanSupplier done) throws IOException {
    try (Socket socket = connect()) {
      InputStream in = new BufferedInputStream(socket.getInputStream());
      int answers = 0;
      do {
        socket.getOutputStream().write(bytes);
        readAnswer(in);
        answers++;
      } while (!done.getAsBoolean());
      return answers;
    }
  }

  /** Sends the request at a steady pace on one connection, and returns the mean time of one. */
  double meanMillis(int count, Duration interval) throws IOException, InterruptedException {
    try (Socket socket = connect()) {
      InputStream in = new BufferedInputStream(socket.getInputStream());
      long nanos = 0;
      for (int i = 0; i < count; i++) {
        long start = System.nanoTime();
        socket.getOutputStream().write(bytes);
        readAnswer(in);
        long took = System.nanoTime() - start;
        nanos += took;
        TimeUnit.NANOSECONDS.sleep(interval.toNanos() - took);
      }
      return nanos / 1e6 / count;
    }
  }

  /** Returns the body of one answer, on a new connection. */
  byte[] sendOnce() throws IOException {
    try (Socket socket = connect()) {
      socket.getOutputStream().write(bytes);
      return readAnswer(new BufferedInputStream(socket.getInputStream()));
    }
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) ANSWER_LIMIT.toMillis());
    return socket;
  }

  /** Returns the body of the next response. Throws unless it is whole and has the status 200. */
  static byte[] readAnswer(InputStream in) throws IOException {
    String status = readLine(in);
    int length = -1;
    for (String header = readLine(in); !header.isEmpty(); header = readLine(in)) {
      String[] field = header.split(":", 2);
      if (field[0].equalsIgnoreCase("content-length")) {
        length = Integer.parseInt(field[1].strip());
      }
    }
    byte[] body = length < 0 ? readChunks(in) : in.readNBytes(length);
    if (body.length < length) {
      throw new EOFException("the answer ended after " + body.length + " of " + length + " bytes");
    }
    if (!status.startsWith("HTTP/1.1 200")) {
      String message = status + ": " + new String(body, UTF_8);
      throw status.matches("HTTP/1.1 (429|503|504).*")
          ? new UnavailableException(message)
          : new IOException(message);
    }
    return body;
  }

  private static byte[] readChunks(InputStream in) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    int size;
    do {
      size = Integer.parseInt(readLine(in), 16);
      body.write(in.readNBytes(size));
      readLine(in);
    } while (size > 0);
    return body.toByteArray();
  }

  private static String readLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the server closed the connection");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }
}
