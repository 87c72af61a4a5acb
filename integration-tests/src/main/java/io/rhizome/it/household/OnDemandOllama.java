// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.household;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A mock of Ollama 0.24 that takes time to load a model, and computes one chat at a time. Its
 * twelve models have 1.1 to 2 GB, and all times grow with the size. It has only the routes that a
 * node's probes and a streamed chat need. Thread-safe.
 */
public final class OnDemandOllama implements AutoCloseable {
  /** The names of the models, the smallest first. */
  public static final List<String> MODELS =
      IntStream.rangeClosed(1, 12).mapToObj(i -> "m" + i + ":8b").toList();

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int TOKENS = 60;

  /** The times for each GB at the fastest speed. */
  private static final double LOAD_NANOS = 500e6;

  private static final double PREFILL_NANOS = 30e6;
  private static final double TOKEN_NANOS = 7e6;

  private final double slowness;
  private final List<String> installed;
  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Set<String> loaded = ConcurrentHashMap.newKeySet();
  private final AtomicInteger chats = new AtomicInteger();
  private final Object computing = new Object();

  /** Starts an engine on loopback, whose times are all multiplied by {@code slowness}. */
  public OnDemandOllama(double slowness) throws IOException {
    this(slowness, MODELS);
  }

  /** Starts an engine that lists only some of {@link #MODELS}. */
  public OnDemandOllama(double slowness, List<String> installed) throws IOException {
    this.slowness = slowness;
    this.installed = List.copyOf(installed);
    // Otherwise a token may wait for the acknowledgement of the one before.
    System.setProperty("sun.net.httpserver.nodelay", "true");
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::serve);
    server.setExecutor(threads);
    server.start();
  }

  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** The number of chats that it has begun. */
  public int chats() {
    return chats.get();
  }

  public Set<String> loaded() {
    return Set.copyOf(loaded);
  }

  /** Unloads all models, as five idle minutes do. */
  public void unloadAll() {
    loaded.clear();
  }

  /** Returns the time that a chat would take now. */
  public long answerNanos(String model) {
    return firstTokenNanos(model) + TOKENS * scaled(model, TOKEN_NANOS);
  }

  private long firstTokenNanos(String model) {
    return scaled(model, PREFILL_NANOS + (loaded.contains(model) ? 0 : LOAD_NANOS));
  }

  private long scaled(String model, double nanosPerGb) {
    return Math.round(nanosPerGb * slowness * gigabytes(model));
  }

  private static double gigabytes(String model) {
    return 1 + (MODELS.indexOf(model) + 1.0) / MODELS.size();
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      JsonNode request = JSON.readTree(exchange.getRequestBody().readAllBytes());
      String path = exchange.getRequestURI().getPath();
      if (path.equals("/api/chat")) {
        chat(request.path("model").asText(), exchange);
        return;
      }
      JsonNode page = page(path, request);
      byte[] body = JSON.writeValueAsBytes(page == null ? "404 page not found" : page);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(page == null ? 404 : 200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private @Nullable JsonNode page(String path, JsonNode request) {
    ObjectNode page = JSON.createObjectNode();
    switch (path) {
      case "/api/version" -> page.put("version", "0.24.0");
      case "/api/show" -> page.putArray("capabilities").add("completion");
      case "/api/tags" -> list(installed, page.putArray("models"));
      case "/api/ps" -> list(new TreeSet<>(loaded), page.putArray("models"));
      case "/v1/models" -> {
        ArrayNode data = page.putArray("data");
        installed.forEach(model -> data.addObject().put("id", model).put("owned_by", "library"));
      }
      case "/api/generate" -> {
        if (request.path("keep_alive").asInt(-1) != 0) {
          return null;
        }
        loaded.remove(request.path("model").asText());
        page.put("done", true).put("done_reason", "unload");
      }
      default -> {
        return null;
      }
    }
    return page;
  }

  private static void list(Collection<String> models, ArrayNode list) {
    for (String model : models) {
      list.addObject()
          .put("name", model)
          .put("model", model)
          .put("size", Math.round(gigabytes(model) * 1e9))
          .put("digest", "%08x".formatted(model.hashCode()).repeat(8));
    }
  }

  private void chat(String model, HttpExchange exchange) throws IOException {
    chats.incrementAndGet();
    ObjectNode event = JSON.createObjectNode().put("model", model).put("done", false);
    event.putObject("message").put("role", "assistant").put("content", "word ");
    synchronized (computing) {
      long dueNanos = System.nanoTime() + firstTokenNanos(model);
      computeUntil(dueNanos);
      loaded.add(model);
      exchange.getResponseHeaders().set("Content-Type", "application/x-ndjson");
      exchange.sendResponseHeaders(200, 0);
      for (int i = 0; i < TOKENS; i++) {
        write(event, exchange);
        dueNanos += scaled(model, TOKEN_NANOS);
        computeUntil(dueNanos);
      }
    }
    write(event.put("done", true).put("done_reason", "stop").put("eval_count", TOKENS), exchange);
  }

  private static void write(JsonNode event, HttpExchange exchange) throws IOException {
    exchange.getResponseBody().write((event + "\n").getBytes(StandardCharsets.UTF_8));
    exchange.getResponseBody().flush();
  }

  private static void computeUntil(long dueNanos) {
    while (dueNanos - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(dueNanos - System.nanoTime());
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
