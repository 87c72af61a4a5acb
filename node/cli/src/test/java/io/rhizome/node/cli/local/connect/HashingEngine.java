// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * A server with OpenAI's API whose answer is a function of the request's target and every byte of
 * its body. It writes the answer in pieces that split events and characters.
 */
final class HashingEngine implements AutoCloseable {
  private static final List<String> WORDS =
      List.of(
          "a", "word", " ", "    ", "\\n", "\\t", "\\\"", "\\\\", "\\u00e9", "é", "根茎", "🌱",
          "data: ", "}");

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final Map<String, Fault> faults;

  /** The ways in which an attempt fails before its answer begins. */
  enum Fault {
    DISCONNECT,
    OVERLOAD,
    CRASH
  }

  /** Starts an engine that takes the fault for a request's body, if any, out of {@code faults}. */
  HashingEngine(Map<String, Fault> faults) throws IOException {
    this.faults = faults;
    server.setExecutor(threads);
    server.createContext("/", this::serve);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  /** Returns the content of a JSON string. */
  static String text(Random random, int maxWords) {
    return random
        .ints(1 + random.nextInt(maxWords), 0, WORDS.size())
        .mapToObj(WORDS::get)
        .collect(Collectors.joining());
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      Random random = new Random((exchange.getRequestURI() + body).hashCode());
      Fault fault = faults.remove(body);
      if (fault == Fault.DISCONNECT) {
        throw new IOException("closes the connection");
      }
      if (fault != null) {
        send(exchange, fault == Fault.OVERLOAD ? 503 : 500, "{\"error\":\"not now\"}", random);
      } else if (body.isEmpty()) {
        send(exchange, 200, "{\"data\":[{\"id\":\"org/m:1\"}]}", random);
      } else if (random.nextInt(10) == 0) {
        send(exchange, 400, "{\"error\":{\"message\":\"%s\"}}".formatted(text(random, 20)), random);
      } else if (body.contains("\"stream\":true")) {
        send(exchange, 200, events(random, body.contains("\"messages\"")), random);
      } else {
        send(
            exchange,
            200,
            "{ \"choices\": [{\"text\":\"%s\"}], \"x\": 1.50 }".formatted(text(random, 40_000)),
            random);
      }
    }
  }

  private static String events(Random random, boolean chat) {
    String token = chat ? "\"delta\":{\"content\":\"%s\"}" : "\"text\":\"%s\"";
    StringBuilder events = new StringBuilder();
    for (int left = random.nextInt(60); left >= 0; left--) {
      events.append(
          "data: {\"choices\":[{\"index\":0,%s,\"finish_reason\":%s}]}\n\n"
              .formatted(token.formatted(text(random, 3)), left == 0 ? "\"stop\"" : "null"));
    }
    return events
        + "data: {\"choices\":[],\"usage\":{\"completion_tokens\":7}}\n\ndata: [DONE]\n\n";
  }

  private static void send(HttpExchange exchange, int status, String answer, Random random)
      throws IOException {
    byte[] bytes = answer.getBytes(UTF_8);
    boolean stream = answer.startsWith("data:");
    exchange
        .getResponseHeaders()
        .set("Content-Type", stream ? "text/event-stream" : "application/json");
    exchange.sendResponseHeaders(status, stream || random.nextBoolean() ? 0 : bytes.length);
    int sent = 0;
    while (sent < bytes.length) {
      int length = Math.min(bytes.length - sent, 1 + random.nextInt(8 + bytes.length / 10));
      exchange.getResponseBody().write(bytes, sent, length);
      exchange.getResponseBody().flush();
      sent += length;
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
