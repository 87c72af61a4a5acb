// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** A webhook for alerts and a collector of spans, on a loopback port. Thread-safe. */
final class TelemetryInbox implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  // The numbers of fields in OTLP's ExportTraceServiceRequest and below.
  private static final int RESOURCE_SPANS = 1;
  private static final int SCOPE_SPANS = 2;
  private static final int SPANS = 2;
  private static final int TRACE_ID = 1;
  private static final int SPAN_ID = 2;
  private static final int PARENT_ID = 4;

  final List<Notice> notices = new CopyOnWriteArrayList<>();
  private final List<SpanIds> spans = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  record Notice(long arrivedMillis, String sender, String status, String kind, String subject) {
    boolean fires() {
      return status.equals("firing");
    }
  }

  private record SpanIds(List<ByteString> trace, List<ByteString> id, List<ByteString> parent) {}

  TelemetryInbox() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            if (exchange.getRequestURI().getPath().endsWith("/traces")) {
              takeSpans(UnknownFieldSet.parseFrom(exchange.getRequestBody()));
            } else {
              takeNotices(JSON.readTree(exchange.getRequestBody()));
            }
            exchange.sendResponseHeaders(200, -1);
          }
        });
    server.start();
  }

  private void takeNotices(JsonNode message) {
    for (JsonNode alert : message.path("alerts")) {
      notices.add(
          new Notice(
              System.currentTimeMillis(),
              message.path("sender").asText(),
              alert.path("status").asText(),
              alert.at("/labels/kind").asText(),
              alert.at("/labels/subject").asText()));
    }
  }

  private void takeSpans(UnknownFieldSet request) throws IOException {
    List<UnknownFieldSet> level = List.of(request);
    for (int field : List.of(RESOURCE_SPANS, SCOPE_SPANS, SPANS)) {
      List<UnknownFieldSet> next = new ArrayList<>();
      for (UnknownFieldSet message : level) {
        for (ByteString nested : bytes(message, field)) {
          next.add(UnknownFieldSet.parseFrom(nested));
        }
      }
      level = next;
    }
    spans.addAll(
        level.stream()
            .map(span ->
                new SpanIds(bytes(span, TRACE_ID), bytes(span, SPAN_ID), bytes(span, PARENT_ID)))
            .toList());
  }

  private static List<ByteString> bytes(UnknownFieldSet message, int field) {
    return message.getField(field).getLengthDelimitedList();
  }

  int port() {
    return server.getAddress().getPort();
  }

  /**
   * Counts the traces that are missing or too many, doubled spans, and spans without their parent.
   */
  long wrongSpans(long requests) {
    List<SpanIds> all = List.copyOf(spans);
    Set<List<ByteString>> ids = all.stream().map(SpanIds::id).collect(Collectors.toSet());
    long orphans =
        all.stream()
            .filter(span -> !span.parent().isEmpty() && !ids.contains(span.parent()))
            .count();
    return Math.abs(requests - all.stream().map(SpanIds::trace).distinct().count())
        + all.size()
        - ids.size()
        + orphans;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
