// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.monitoring;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** An OTLP/HTTP span collector on a loopback port. Thread-safe. */
public final class SpanCollector implements AutoCloseable {
  private final HttpServer server;
  private final Queue<Received> spans = new ConcurrentLinkedQueue<>();

  /**
   * A received span.
   *
   * @param node the name of the sending node
   * @param parent the id of the parent span; empty for a root span
   */
  public record Received(String node, String traceId, String id, String parent, Span span) {
    /** Returns the event name followed by the value of the given event attribute. */
    List<String> event(String attribute) {
      List<String> words = new ArrayList<>();
      for (Span.Event event : span.getEventsList()) {
        words.add(event.getName());
        for (KeyValue pair : event.getAttributesList()) {
          if (pair.getKey().equals(attribute)) {
            words.add(pair.getValue().getStringValue());
            pair.getValue()
                .getArrayValue()
                .getValuesList()
                .forEach(one -> words.add(one.getStringValue()));
          }
        }
      }
      return words;
    }

    /** Returns a numeric attribute, or 0 if it is absent. */
    long number(String attribute) {
      return span.getAttributesList().stream()
          .filter(pair -> pair.getKey().equals(attribute))
          .mapToLong(pair -> pair.getValue().getIntValue())
          .sum();
    }
  }

  public SpanCollector() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/v1/traces", this::take);
    server.start();
  }

  /** Returns the OTLP endpoint. */
  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the spans received so far for a trace. */
  public List<Received> of(String traceId) {
    return spans.stream().filter(span -> span.traceId().equals(traceId)).toList();
  }

  /** Returns the values of a text attribute in the spans that began at or after a wall time. */
  public List<String> texts(String attribute, long sinceNanos) {
    return spans.stream()
        .filter(received -> received.span().getStartTimeUnixNano() >= sinceNanos)
        .flatMap(received -> received.span().getAttributesList().stream())
        .filter(pair -> pair.getKey().equals(attribute))
        .map(pair -> pair.getValue().getStringValue())
        .toList();
  }

  private void take(HttpExchange exchange) throws IOException {
    try (exchange) {
      ExportTraceServiceRequest request =
          ExportTraceServiceRequest.parseFrom(exchange.getRequestBody());
      for (ResourceSpans node : request.getResourceSpansList()) {
        String name = name(node);
        node.getScopeSpansList().stream()
            .flatMap(scope -> scope.getSpansList().stream())
            .forEach(span -> spans.add(received(name, span)));
      }
      exchange.sendResponseHeaders(200, -1);
    }
  }

  private static String name(ResourceSpans spans) {
    return spans.getResource().getAttributesList().stream()
        .filter(pair -> pair.getKey().equals("rhizome.node"))
        .map(KeyValue::getValue)
        .map(value -> value.getStringValue())
        .findFirst()
        .orElse("");
  }

  private static Received received(String node, Span span) {
    HexFormat hex = HexFormat.of();
    return new Received(
        node,
        hex.formatHex(span.getTraceId().toByteArray()),
        hex.formatHex(span.getSpanId().toByteArray()),
        hex.formatHex(span.getParentSpanId().toByteArray()),
        span);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
