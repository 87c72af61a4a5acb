// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.SpanId;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.Tracing.Span;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OtlpTracingTest {
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String CLIENT = "b7ad6b7169203331";
  private static final Request REQUEST = Request.entering("digits", 0, 10);
  private static final Request FORWARDED =
      REQUEST.forwardedBy(NodeId.ofPublicKey(new byte[] {1}), null);

  @AutoClose private final OutboundHttp http = new OutboundHttp(Map.of(), NodeRuntime.system());
  private final InMemorySpanExporter spans = InMemorySpanExporter.create();
  private final CountDownLatch collectorMayAnswer = new CountDownLatch(1);
  private final Path directory;
  private final OtlpTracing entry;
  private final OtlpTracing holder;

  OtlpTracingTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    entry = node("entry");
    holder = node("holder");
  }

  private DiskQueue queue() throws IOException {
    return DiskQueue.open(directory, OtlpTracing.QUEUE_BYTES, DiskQueue.WhenFull.DROP_OLDEST);
  }

  @AfterEach
  void stop() {
    collectorMayAnswer.countDown();
    entry.close();
    holder.close();
  }

  private OtlpTracing node(String name) throws IOException {
    return new OtlpTracing(
        SimpleSpanProcessor.create(spans),
        new SpanCounts(),
        new SpanSpool(queue(), request -> PostResponse.of(200), NodeRuntime.system()),
        "id",
        name);
  }

  @Test
  void propagatesAClientsTraceThroughTheHopToTheRun() {
    Span arriving =
        entry.arrived(REQUEST, new TraceContext("00-" + TRACE + "-" + CLIENT + "-01", "v=1"));
    Span forwarding = arriving.forward("holder");
    Span arrivingThere = holder.arrived(FORWARDED, forwarding.context());
    Span running = arrivingThere.run();
    running.times(3_000, 7_000);
    running.end();
    arrivingThere.end();
    forwarding.end();
    arriving.end();
    assertThat(forwarding.context().tracestate()).isEqualTo("v=1");
    assertThat(arrivingThere.traceId()).isEqualTo(TRACE);

    List<SpanData> ended = spans.getFinishedSpanItems();
    assertThat(ended).extracting(SpanData::getTraceId).containsOnly(TRACE);
    SpanData run = ended.get(0);
    SpanData there = ended.get(1);
    SpanData hop = ended.get(2);
    SpanData arrived = ended.get(3);
    assertThat(run.getParentSpanId()).isEqualTo(there.getSpanId());
    assertThat(there.getParentSpanId()).isEqualTo(hop.getSpanId());
    assertThat(hop.getParentSpanId()).isEqualTo(arrived.getSpanId());
    assertThat(arrived.getParentSpanId()).isEqualTo(CLIENT);
    assertThat(ended)
        .extracting(SpanData::getKind)
        .containsExactly(SpanKind.INTERNAL, SpanKind.SERVER, SpanKind.CLIENT, SpanKind.SERVER);
    assertThat(run.getAttributes().get(AttributeKey.longKey("rhizome.queue_us"))).isEqualTo(3);
    assertThat(run.getAttributes().get(AttributeKey.longKey("rhizome.compute_us"))).isEqualTo(7);
    assertThat(there.getResource().getAttribute(AttributeKey.stringKey("rhizome.node")))
        .isEqualTo("holder");
  }

  @Test
  void startsANewTraceIfTheContextIsMissingOrInvalid() {
    entry.arrived(REQUEST, null).end();
    entry.arrived(REQUEST, new TraceContext("00-" + TRACE + "-nonsense", "")).end();

    assertThat(spans.getFinishedSpanItems())
        .hasSize(2)
        .allSatisfy(span -> {
          assertThat(span.getParentSpanId()).isEqualTo(SpanId.getInvalid());
          assertThat(span.getTraceId()).isNotEqualTo(TRACE);
        });
  }

  @Test
  void anUnsampledTraceIsPropagatedButNotExported() {
    Span arrived =
        entry.arrived(REQUEST, new TraceContext("00-" + TRACE + "-" + CLIENT + "-00", ""));
    assertThat(arrived.forward("b").context().traceparent())
        .startsWith("00-" + TRACE + "-")
        .endsWith("-00");
    arrived.end();

    assertThat(spans.getFinishedSpanItems()).isEmpty();
  }

  @Test
  void truncatesFailureDescriptions() {
    entry.arrived(REQUEST, null).fail("x".repeat(10_000));

    SpanData span = spans.getFinishedSpanItems().get(0);
    assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
    assertThat(span.getStatus().getDescription()).isEqualTo("x".repeat(256));
  }

  @Test
  void aClientErrorIsNotASpanError() {
    entry.arrived(REQUEST, null).fail(new ServingError(ErrorCode.INVALID, "wrong shape"));
    entry.arrived(REQUEST, null).fail(new ServingError(ErrorCode.MODEL_FAILED, "it broke"));

    SpanData refused = spans.getFinishedSpanItems().get(0);
    assertThat(refused.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
    assertThat(refused.getAttributes().asMap().values())
        .contains("INVALID_ARGUMENT", "INVALID: wrong shape");
    SpanData failed = spans.getFinishedSpanItems().get(1);
    assertThat(failed.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
  }

  @Test
  void exportsToTheStandardPathAndCountsAcceptedSpans() throws IOException {
    ConcurrentLinkedQueue<String> requests = new ConcurrentLinkedQueue<>();
    collectorMayAnswer.countDown();
    try (Collector collector = new Collector(requests, collectorMayAnswer)) {
      for (String path : List.of("", "/", "/tenant/", "/api/v2/traces")) {
        OtlpTracing tracing =
            OtlpTracing.to(
                collector.url().resolve(path),
                "",
                "Authorization=Basic%20a+b=,",
                queue(),
                "id",
                "entry",
                http,
                NodeRuntime.system());
        try (tracing) {
          tracing.arrived(REQUEST, null).end();
          await().until(() -> tracing.exported() == 1 && tracing.failed() == 0);
        }
        assertThat(tracing.dropped()).isZero();
      }
    }
    assertThat(requests)
        .containsExactly(
            "/v1/traces Basic a+b=",
            "/v1/traces Basic a+b=",
            "/tenant/v1/traces Basic a+b=",
            "/api/v2/traces Basic a+b=");
  }

  @Test
  void rejectsMalformedCollectorHeadersWithoutEchoingThem() {
    for (String headers : List.of("Authorization=100%secret", "Authorization: secret")) {
      assertThatThrownBy(() ->
              OtlpTracing.to(
                  URI.create("http://127.0.0.1:9"),
                  "",
                  headers,
                  queue(),
                  "id",
                  "entry",
                  http,
                  NodeRuntime.system()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("OTEL_EXPORTER_OTLP_HEADERS: ")
          .hasNoCause()
          .message()
          .doesNotContain("secret");
    }
  }

  @Test
  void keepsSpansWithoutBlockingIfTheCollectorHangs() throws IOException {
    int sent = 5_000;
    try (Collector collector = new Collector(new ConcurrentLinkedQueue<>(), collectorMayAnswer);
        OtlpTracing tracing =
            OtlpTracing.to(
                collector.url(), "", null, queue(), "id", "entry", http, NodeRuntime.system())) {
      for (int i = 0; i < sent; i++) {
        tracing.arrived(REQUEST, null).end();
      }
      assertThat(tracing.exported()).isZero();
      // A burst may outrun the disk, but not before the queue in memory holds 2,048 spans.
      assertThat(tracing.dropped()).isLessThanOrEqualTo(sent - 2_048);

      collectorMayAnswer.countDown();
      await().until(() -> tracing.exported() + tracing.dropped() == sent);
    }
  }

  /** A collector that accepts every export once the test releases it. */
  private static final class Collector implements AutoCloseable {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    Collector(ConcurrentLinkedQueue<String> requests, CountDownLatch mayAnswer) throws IOException {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.setExecutor(threads);
      server.createContext(
          "/",
          exchange -> {
            requests.add(
                exchange.getRequestURI().getPath()
                    + " "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getRequestBody().readAllBytes();
            try {
              mayAnswer.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
          });
      server.start();
    }

    URI url() {
      return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    @Override
    public void close() {
      server.stop(0);
      threads.shutdownNow();
    }
  }
}
