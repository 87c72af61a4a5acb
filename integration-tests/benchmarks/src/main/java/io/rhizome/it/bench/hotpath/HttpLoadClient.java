// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import com.google.protobuf.ByteString;
import io.rhizome.it.Digits;
import io.rhizome.it.Load;
import io.rhizome.it.bench.BenchEventLoops;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.Samples;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop HTTP/1.1 client that repeats one pre-encoded request on loopback. Each concurrent
 * call has its own thread and keep-alive connection. Only the status and length of a response are
 * checked.
 *
 * <p>Not thread-safe.
 */
final class HttpLoadClient {
  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(30);
  private static final int READ_LIMIT_MILLIS = 20_000;
  private static final String LENGTH = "content-length:";

  private final int port;
  private final byte[] request;
  private volatile boolean recording;
  private volatile @Nullable String failure;

  /**
   * Creates a client.
   *
   * @param headers header lines without line terminators; {@code Content-Length} is added
   */
  private HttpLoadClient(int port, String path, List<String> headers, byte[] body) {
    this.port = port;
    StringBuilder head = new StringBuilder("POST " + path + " HTTP/1.1\r\nHost: localhost\r\n");
    headers.forEach(line -> head.append(line).append("\r\n"));
    head.append("Content-Length: ").append(body.length).append("\r\n\r\n");
    byte[] start = head.toString().getBytes(StandardCharsets.US_ASCII);
    this.request = Arrays.copyOf(start, start.length + body.length);
    System.arraycopy(body, 0, request, start.length, body.length);
  }

  /** Returns a client that sends the request's image as a binary tensor. */
  static HttpLoadClient ofDigit(int port, ModelInferRequest request) {
    ByteString pixels = request.getRawInputContents(0);
    String head =
        "{\"inputs\":[{\"name\":\"pixels\",\"shape\":[1,1,8,8],\"datatype\":\"FP32\","
            + "\"parameters\":{\"binary_data_size\":"
            + pixels.size()
            + "}}],\"outputs\":[{\"name\":\"logits\",\"parameters\":{\"binary_data\":true}}]}";
    byte[] json = head.getBytes(StandardCharsets.UTF_8);
    return new HttpLoadClient(
        port,
        "/v2/models/" + Digits.MODEL + "/infer",
        List.of("Inference-Header-Content-Length: " + json.length),
        ByteString.copyFrom(json).concat(pixels).toByteArray());
  }

  /**
   * Applies load for an unmeasured lead-in and then a measured window.
   *
   * @throws IOException if any call fails, which invalidates the measurement
   */
  LoadClient.Window run(
      int concurrency, Duration leadIn, Duration window, LoadClient.Counter counter)
      throws IOException, InterruptedException {
    recording = false;
    List<Samples> latencies = new ArrayList<>();
    List<Connection> connections = new ArrayList<>();
    Load load = new Load();
    try {
      for (int i = 0; i < concurrency; i++) {
        Samples own = new Samples();
        latencies.add(own);
        Connection connection = new Connection();
        connections.add(connection);
        load.add(Duration.ZERO, number -> send(connection, own));
      }
      Thread.sleep(leadIn.toMillis());
      double countedBefore = counter.read();
      long start = System.nanoTime();
      recording = true;
      Thread.sleep(window.toMillis());
      recording = false;
      long end = System.nanoTime();
      double counted = counter.read() - countedBefore;
      load.finish(DRAIN_LIMIT);
      if (failure != null) {
        throw new IOException("a call failed: " + failure);
      }
      return new LoadClient.Window(Samples.merged(latencies), (end - start) / 1e9, counted);
    } finally {
      load.stop();
      for (Connection connection : connections) {
        connection.close();
      }
    }
  }

  private boolean send(Connection connection, Samples latencies) {
    long start = System.nanoTime();
    try {
      connection.call();
    } catch (IOException e) {
      failure = e.toString();
      return false;
    }
    if (recording) {
      latencies.add(System.nanoTime() - start);
    }
    return true;
  }

  private final class Connection implements AutoCloseable {
    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;

    Connection() throws IOException {
      socket = new Socket();
      socket.connect(BenchEventLoops.loopback(port));
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(READ_LIMIT_MILLIS);
      in = new BufferedInputStream(socket.getInputStream());
      out = socket.getOutputStream();
    }

    byte[] call() throws IOException {
      out.write(request);
      String status = line();
      int length = 0;
      for (String line = line(); !line.isEmpty(); line = line()) {
        if (line.toLowerCase(Locale.ROOT).startsWith(LENGTH)) {
          length = Integer.parseInt(line.substring(LENGTH.length()).strip());
        }
      }
      byte[] body = in.readNBytes(length);
      if (!status.contains(" 200 ") || body.length < length) {
        throw new IOException(status + ": " + new String(body, StandardCharsets.UTF_8));
      }
      return body;
    }

    private String line() throws IOException {
      StringBuilder line = new StringBuilder(64);
      for (int c = in.read(); c != '\n'; c = in.read()) {
        if (c < 0) {
          throw new IOException("the connection ended");
        }
        if (c != '\r') {
          line.append((char) c);
        }
      }
      return line.toString();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
