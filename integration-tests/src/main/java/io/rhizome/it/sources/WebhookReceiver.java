// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.sources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A webhook for results and alerts, on loopback. It needs the bearer token {@value #TOKEN}.
 * Thread-safe.
 */
public final class WebhookReceiver implements AutoCloseable {
  public static final String TOKEN = "h00k-t0ken";

  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpServer server;
  private final Queue<JsonNode> results = new ConcurrentLinkedQueue<>();
  private final Queue<JsonNode> alerts = new ConcurrentLinkedQueue<>();
  private volatile boolean away;

  public WebhookReceiver() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::receive);
    server.createContext("/alerts", this::receiveAlerts);
    server.createContext("/refusing", WebhookReceiver::refuse);
    server.start();
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      JsonNode result = JSON.readTree(exchange.getRequestBody());
      boolean valid =
          hasToken(exchange)
              && result
                  .path("id")
                  .asText()
                  .equals(exchange.getRequestHeaders().getFirst("Idempotency-Key"));
      int status = away ? 503 : valid ? 204 : 401;
      if (status == 204) {
        results.add(result);
      }
      exchange.sendResponseHeaders(status, -1);
    }
  }

  private void receiveAlerts(HttpExchange exchange) throws IOException {
    try (exchange) {
      JsonNode message = JSON.readTree(exchange.getRequestBody());
      int status = away ? 503 : hasToken(exchange) ? 204 : 401;
      if (status == 204) {
        message.path("alerts").forEach(alerts::add);
      }
      exchange.sendResponseHeaders(status, -1);
    }
  }

  private static boolean hasToken(HttpExchange exchange) {
    return ("Bearer " + TOKEN).equals(exchange.getRequestHeaders().getFirst("Authorization"));
  }

  private static void refuse(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.sendResponseHeaders(400, -1);
    }
  }

  /** An address that answers 400 to everything, as a TLS port of nginx does to plain HTTP. */
  public String refusingUrl() {
    return URI.create(url()).resolve("/refusing").toString();
  }

  public String url() {
    return "http://127.0.0.1:" + port() + "/results";
  }

  public int port() {
    return server.getAddress().getPort();
  }

  /** Makes the webhook answer with 503, or work again. */
  public void setAway(boolean away) {
    this.away = away;
  }

  /** The accepted results, duplicates included. */
  public List<JsonNode> results() {
    return List.copyOf(results);
  }

  /** The alerts that were accepted at {@code /alerts}, in the order of their arrival. */
  public List<JsonNode> alerts() {
    return List.copyOf(alerts);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
