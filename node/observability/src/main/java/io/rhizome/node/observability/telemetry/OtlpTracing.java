// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.MeterProvider;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.common.InternalTelemetryVersion;
import io.opentelemetry.sdk.metrics.SdkMeterProvider;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanLimits;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.outbound.HttpTarget;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.Tracing;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Request;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Exports OpenTelemetry traces in batches over OTLP/HTTP. Up to {@value #MAX_WAITING} spans wait in
 * memory for the {@link SpanSpool}, which keeps them on disk through an outage. Sampling follows
 * the caller; traces that start here are always sampled.
 *
 * <p>{@link #close} blocks for up to a few seconds to flush the queue.
 */
public final class OtlpTracing implements Tracing, AutoCloseable {
  /** The standard environment variable for the collector's headers. */
  public static final String HEADERS_VARIABLE = "OTEL_EXPORTER_OTLP_HEADERS";

  /** The bound of the queue on disk, which holds some 300,000 spans. */
  public static final long QUEUE_BYTES = 128L << 20;

  private static final String TRACES = "/v1/traces";
  static final Duration CLOSE_LIMIT = Duration.ofSeconds(4);

  /** Long, because a post that is given up too early would arrive twice. */
  private static final Duration SEND_LIMIT = Duration.ofSeconds(60);

  private static final Duration BATCH_DELAY = Duration.ofSeconds(1);
  private static final int MAX_WAITING = 2_048;
  private static final int MAX_TEXT_LENGTH = 256;
  private static final W3CTraceContextPropagator W3C = W3CTraceContextPropagator.getInstance();

  private static final AttributeKey<String> NODE = AttributeKey.stringKey("rhizome.node");
  private static final AttributeKey<String> MODEL = AttributeKey.stringKey("rhizome.model");
  private static final AttributeKey<String> CLASS = AttributeKey.stringKey("rhizome.class");
  private static final AttributeKey<String> PEER = AttributeKey.stringKey("rhizome.peer");
  private static final AttributeKey<String> STATUS =
      AttributeKey.stringKey("rpc.response.status_code");
  private static final AttributeKey<String> REFUSAL = AttributeKey.stringKey("rhizome.refusal");
  private static final AttributeKey<Long> VISITED = AttributeKey.longKey("rhizome.visited");
  private static final AttributeKey<Long> QUEUE = AttributeKey.longKey("rhizome.queue_us");
  private static final AttributeKey<Long> COMPUTE = AttributeKey.longKey("rhizome.compute_us");

  private static final TextMapGetter<TraceContext> HEADERS =
      new TextMapGetter<>() {
        @Override
        public @Nullable String get(@Nullable TraceContext headers, String name) {
          if (headers == null) {
            return null;
          }
          return switch (name) {
            case TraceContext.PARENT -> headers.traceparent();
            case TraceContext.STATE -> headers.tracestate();
            default -> null;
          };
        }
      };

  private final SdkTracerProvider provider;
  private final Tracer tracer;
  private final SpanCounts counts;
  private final SpanSpool spool;

  OtlpTracing(
      SpanProcessor processor, SpanCounts counts, SpanSpool spool, String nodeId, String node) {
    Attributes self =
        Attributes.of(
            AttributeKey.stringKey("service.name"),
            "rhizome",
            AttributeKey.stringKey("service.instance.id"),
            nodeId,
            NODE,
            node);
    // The default sampler follows the caller's decision, and samples what has no caller.
    provider =
        SdkTracerProvider.builder()
            .setResource(Resource.create(self))
            .setSpanLimits(SpanLimits.builder().setMaxAttributeValueLength(MAX_TEXT_LENGTH).build())
            .addSpanProcessor(processor)
            .build();
    tracer = provider.get("io.rhizome");
    this.counts = counts;
    this.spool = spool;
  }

  /**
   * Starts exporting to a collector.
   *
   * @param endpoint such as {@code http://collector:4318}; {@code /v1/traces} is appended unless
   *     the path ends in {@code /traces}
   * @param ca the PEM certificates that verify the collector; empty for this machine's
   * @param headers OpenTelemetry's {@code name=value,...} format with percent-encoded values; null
   *     for none
   * @param queue holds the spans until the collector accepts them
   * @throws IllegalArgumentException for a malformed header, without revealing its value
   */
  public static OtlpTracing to(
      URI endpoint,
      String ca,
      @Nullable String headers,
      DiskQueue queue,
      String nodeId,
      String node,
      OutboundHttp http,
      NodeRuntime runtime) {
    SpanCounts counts = new SpanCounts();
    MeterProvider meters = SdkMeterProvider.builder().registerMetricReader(counts).build();
    String path = endpoint.getPath().replaceFirst("/$", "");
    URI url = path.endsWith("/traces") ? endpoint : endpoint.resolve(path + TRACES);
    HttpTarget collector = new HttpTarget(url, ca, headers(headers));
    SpanSpool spool =
        new SpanSpool(
            queue,
            request -> http.post(collector, "application/x-protobuf", request, SEND_LIMIT),
            runtime);
    spool.start();
    BatchSpanProcessor processor =
        BatchSpanProcessor.builder(spool)
            .setScheduleDelay(BATCH_DELAY)
            .setMaxQueueSize(MAX_WAITING)
            .setMeterProvider(meters)
            .setInternalTelemetryVersion(InternalTelemetryVersion.LATEST)
            .build();
    return new OtlpTracing(processor, counts, spool, nodeId, node);
  }

  private static Map<String, String> headers(@Nullable String text) {
    Map<String, String> headers = new HashMap<>();
    for (String header : text == null ? new String[0] : text.split(",", -1)) {
      if (header.isBlank()) {
        continue;
      }
      String[] parts = header.split("=", 2);
      if (parts.length != 2) {
        throw new IllegalArgumentException(
            HEADERS_VARIABLE + ": expected name=value,... such as Authorization=Basic%20...");
      }
      String value = parts[1].trim().replace("+", "%2B");
      try {
        headers.put(parts[0].trim(), URLDecoder.decode(value, StandardCharsets.UTF_8));
      } catch (IllegalArgumentException e) {
        // The cause would show the value, which is secret.
        throw new IllegalArgumentException(
            "%s: the value of %s is not percent-encoded; write %% as %%25"
                .formatted(HEADERS_VARIABLE, parts[0].trim()));
      }
    }
    return headers;
  }

  /** Returns the number of spans that the collector accepted. */
  public long exported() {
    return spool.exported();
  }

  /** Returns the number of spans that the collector refused as invalid. */
  public long failed() {
    return spool.refused();
  }

  /** Returns the number of spans dropped because a queue was full. */
  public long dropped() {
    return counts.dropped() + spool.dropped();
  }

  /** Returns the bytes of the spans that wait on disk. */
  public long waitingBytes() {
    return spool.waitingBytes();
  }

  /** Returns the outage of the collector, or a recent loss of spans. */
  public List<Problem> problems() {
    return spool.problems();
  }

  @Override
  public Span arrived(Request request, @Nullable TraceContext caller) {
    Context parent = caller == null ? Context.root() : W3C.extract(Context.root(), caller, HEADERS);
    return new OpenSpan(
        tracer
            .spanBuilder("ModelInfer")
            .setSpanKind(SpanKind.SERVER)
            .setParent(parent)
            .setAttribute(MODEL, request.model())
            .setAttribute(CLASS, request.priority().name().toLowerCase(Locale.ROOT))
            .setAttribute(VISITED, (long) request.path().visited().size())
            .startSpan());
  }

  @Override
  public void close() {
    provider.shutdown().join(CLOSE_LIMIT.toSeconds() + 1, TimeUnit.SECONDS);
  }

  private final class OpenSpan implements Span {
    private final io.opentelemetry.api.trace.Span span;

    OpenSpan(io.opentelemetry.api.trace.Span span) {
      this.span = span;
    }

    @Override
    public String traceId() {
      return span.getSpanContext().getTraceId();
    }

    @Override
    public boolean isRecorded() {
      return span.isRecording();
    }

    @Override
    public void decided(Explanation why, Function<NodeId, String> names) {
      span.addEvent("route", RouteAttributes.of(why, names));
    }

    @Override
    public TraceContext context() {
      Map<String, String> headers = new HashMap<>();
      W3C.inject(Context.root().with(span), headers, (map, key, value) -> headers.put(key, value));
      return new TraceContext(
          headers.getOrDefault(TraceContext.PARENT, ""),
          headers.getOrDefault(TraceContext.STATE, ""));
    }

    @Override
    public Span forward(String peer) {
      return child("forward", SpanKind.CLIENT, Attributes.of(PEER, peer));
    }

    @Override
    public Span run() {
      return child("run", SpanKind.INTERNAL, Attributes.empty());
    }

    private Span child(String name, SpanKind kind, Attributes attributes) {
      return new OpenSpan(
          tracer
              .spanBuilder(name)
              .setSpanKind(kind)
              .setParent(Context.root().with(span))
              .setAllAttributes(attributes)
              .startSpan());
    }

    @Override
    public void times(long queueNanos, long computeNanos) {
      span.setAttribute(QUEUE, TimeUnit.NANOSECONDS.toMicros(queueNanos));
      span.setAttribute(COMPUTE, TimeUnit.NANOSECONDS.toMicros(computeNanos));
    }

    @Override
    public void end() {
      span.end();
    }

    @Override
    public void fail(ServingError error) {
      String why = error.code() + ": " + error.message();
      span.setAttribute(STATUS, error.code().grpc().name());
      if (error.code().isServerError()) {
        fail(why);
      } else {
        span.setAttribute(REFUSAL, why);
        span.end();
      }
    }

    @Override
    public void fail(String why) {
      boolean fits = why.length() <= MAX_TEXT_LENGTH;
      span.setStatus(StatusCode.ERROR, fits ? why : why.substring(0, MAX_TEXT_LENGTH));
      span.end();
    }
  }
}
