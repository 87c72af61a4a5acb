// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.engines.http.EngineAddress;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;

/** An HTTP server on loopback whose every byte and connection a test decides on. */
public final class ScriptedServer implements AutoCloseable {
  public final BlockingQueue<String> requests = new LinkedBlockingQueue<>();

  /** Ends when the client closes the connection of the latest request. */
  public final CompletableFuture<Void> clientLeft = new CompletableFuture<>();

  private final ServerSocket socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @SuppressWarnings("ThreadLocalUsage") // Its threads end with the server.
  private final ThreadLocal<String> current = ThreadLocal.withInitial(String::new);

  private final Script script;
  private final CompletableFuture<Void> accepting;

  /** The answer to one request. */
  public interface Script {
    /** Writes the answer; the connection is closed afterwards. */
    void answer(OutputStream out, ScriptedServer server) throws Exception;
  }

  public ScriptedServer(Script script) throws IOException {
    this.script = script;
    accepting = CompletableFuture.runAsync(this::accept, threads);
  }

  public EngineAddress address() {
    return EngineAddress.parse("http://127.0.0.1:" + socket.getLocalPort());
  }

  /** The request that the calling script answers. Probes send several at once. */
  String current() {
    return current.get();
  }

  private void accept() {
    try {
      while (true) {
        Socket connection = socket.accept();
        threads.execute(() -> serve(connection));
      }
    } catch (IOException e) {
      // The test is over.
    }
  }

  private void serve(Socket connection) {
    try (connection) {
      current.set(readRequest(connection.getInputStream()));
      requests.add(current());
      threads.execute(() -> awaitEnd(connection));
      script.answer(connection.getOutputStream(), this);
    } catch (Exception e) {
      clientLeft.complete(null);
    }
  }

  private void awaitEnd(Socket connection) {
    try {
      if (connection.getInputStream().read() == -1) {
        clientLeft.complete(null);
      }
    } catch (SocketException e) {
      if (!connection.isClosed()) {
        clientLeft.complete(null);
      }
    } catch (IOException e) {
      clientLeft.completeExceptionally(e);
    }
  }

  public static String readRequest(InputStream in) throws IOException {
    StringBuilder text = new StringBuilder();
    while (text.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next == -1) {
        throw new IOException("no request");
      }
      text.append((char) next);
    }
    int at = text.toString().toLowerCase(Locale.ROOT).indexOf("content-length:");
    if (at >= 0) {
      String rest = text.substring(at + "content-length:".length());
      int length = Integer.parseInt(rest.substring(0, rest.indexOf("\r\n")).strip());
      text.append(new String(in.readNBytes(length), StandardCharsets.UTF_8));
    }
    return text.toString();
  }

  public static void write(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.UTF_8));
    out.flush();
  }

  /** The head of an answer in chunks. */
  public static final String STREAM_HEAD =
      "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n";

  public static String chunk(String text) {
    return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
  }

  /** A whole answer. */
  public static String answer(String status, String body) {
    return "HTTP/1.1 %s\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
        .formatted(status, body.getBytes(StandardCharsets.UTF_8).length, body);
  }

  /** Closes the port, and leaves the connections open, as vLLM 0.32 does on SIGTERM. */
  void closePort() throws IOException {
    socket.close();
    // The port takes connections until the blocked accept has returned.
    accepting.join();
  }

  @Override
  public void close() throws IOException {
    closePort();
    threads.shutdownNow();
  }
}
