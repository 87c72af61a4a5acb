// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValidationUtil;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.rhizome.node.base.outbound.Authorization;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.engines.probe.EngineInspector;
import io.rhizome.node.engines.probe.EnginePage;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The HTTP client for engines. It speaks only HTTP/1.1: many engines know no other, and stop their
 * work when the connection closes. Requests have no time limit here: an engine may load a model for
 * minutes before its first byte.
 *
 * <p>A request uses a connection of its client's event loop, and its response arrives on that loop.
 * The client's connection is usually there too, so a token wakes no second thread.
 *
 * <p>Thread-safe; does not block.
 */
public final class EngineHttp implements AutoCloseable {
  /** The headers that concern one connection, and so pass in neither direction. */
  static final Set<String> CONNECTION_HEADERS =
      Set.of("connection", "keep-alive", "transfer-encoding", "upgrade", "expect", "te", "host");

  /** The timeout of one probe request. */
  private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(4);

  private final EventLoops loops;
  private final EngineConnections connections;

  /**
   * Creates a client whose connections these loops drive.
   *
   * @param blocking looks up the hosts' names, and reads the trusted certificates
   */
  public EngineHttp(EventLoops loops, Executor blocking) {
    this.loops = loops;
    this.connections = new EngineConnections(loops, blocking);
  }

  /**
   * Sends a request to an engine.
   *
   * @param loop the event loop that delivers the response
   * @param key the engine's API key; empty for none
   */
  public StreamHandle send(
      EventLoop loop,
      EngineAddress engine,
      String key,
      EngineRequest request,
      ResponseListener listener) {
    EngineResponseReader reader = new EngineResponseReader(engine, loop, listener);
    exchange(loop, engine, key, request, reader);
    return reader;
  }

  /** Returns the caller's event loop, or any one for another thread. */
  public EventLoop currentLoop() {
    return loops.current();
  }

  /** Returns a client for the status endpoints of an engine. */
  public EngineInspector.Pages pages(EngineAddress engine, String key) {
    return new EngineInspector.Pages() {
      @Override
      public CompletableFuture<EnginePage> get(String path) {
        return page(
            engine, key, new EngineRequest("GET", path, Map.of(), new byte[0]), PAGE_TIMEOUT);
      }

      @Override
      public CompletableFuture<EnginePage> post(String path, String json) {
        return EngineHttp.this.post(engine, key, path, json, PAGE_TIMEOUT);
      }
    };
  }

  /** Sends a small request of the node's own. The future never fails. */
  public CompletableFuture<EnginePage> post(
      EngineAddress engine, String key, String path, String json, Duration timeout) {
    Map<String, String> headers = Map.of("content-type", "application/json");
    byte[] body = json.getBytes(StandardCharsets.UTF_8);
    return page(engine, key, new EngineRequest("POST", path, headers, body), timeout);
  }

  private CompletableFuture<EnginePage> page(
      EngineAddress engine, String key, EngineRequest request, Duration timeout) {
    EventLoop loop = loops.current();
    EnginePageReader reader = new EnginePageReader(loop, timeout);
    exchange(loop, engine, key, request, reader);
    return reader.page();
  }

  /** Sends a request whose response a receiver reads on the given loop. */
  public void exchange(
      EventLoop loop,
      EngineAddress engine,
      String key,
      EngineRequest request,
      EngineConnection.Receiver receiver) {
    FullHttpRequest message;
    try {
      message = message(engine, key, request);
    } catch (IllegalArgumentException e) {
      // Netty's own message may quote the key.
      receiver.onUnsent(new IllegalArgumentException("a header is not valid in HTTP"));
      return;
    }
    connections.send(loop, engine, message, receiver);
  }

  private static FullHttpRequest message(EngineAddress engine, String key, EngineRequest request) {
    FullHttpRequest message =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1,
            HttpMethod.valueOf(request.method()),
            encodeTarget(engine.path().concat(request.path())),
            Unpooled.wrappedBuffer(request.body()));
    HttpHeaders headers = message.headers();
    for (Map.Entry<String, String> header : request.headers().entrySet()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (isForwarded(name, header.getValue())) {
        headers.add(name, header.getValue());
      }
    }
    headers.set(HttpHeaderNames.HOST, engine.authority());
    headers.set(HttpHeaderNames.USER_AGENT, "rhizome");
    if (request.body().length > 0 || request.method().equals("POST")) {
      headers.setInt(HttpHeaderNames.CONTENT_LENGTH, request.body().length);
    } else {
      headers.remove(HttpHeaderNames.CONTENT_LENGTH);
    }
    if (!key.isEmpty()) {
      headers.set(HttpHeaderNames.AUTHORIZATION, Authorization.of(key));
    }
    return message;
  }

  /** A header that HTTP/1 cannot carry is left out, so that it does not count against engines. */
  private static boolean isForwarded(String name, String value) {
    return !CONNECTION_HEADERS.contains(name)
        && !name.equals(EngineRequest.INSIST)
        && !name.equals(EngineRequest.MAX_WAIT)
        && !name.equals(EngineRequest.CACHE_SALT)
        && !name.equals(NameWeights.HEADER)
        && HttpHeaderValidationUtil.validateToken(name) < 0
        && HttpHeaderValidationUtil.validateValidHeaderValue(value) < 0;
  }

  /** Percent-encodes the bytes that a request line cannot hold, such as spaces and line ends. */
  private static String encodeTarget(String target) {
    StringBuilder encoded = new StringBuilder(target.length());
    for (byte next : target.getBytes(StandardCharsets.UTF_8)) {
      if (next > ' ' && next <= '~' && next != '#') {
        encoded.append((char) next);
      } else {
        encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits(next));
      }
    }
    return encoded.toString();
  }

  @Override
  public void close() {
    connections.close();
  }
}
