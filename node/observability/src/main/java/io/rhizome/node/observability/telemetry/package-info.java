// SPDX-License-Identifier: Apache-2.0
/**
 * Metrics, traces and logging.
 *
 * <p>Start reading at {@link io.rhizome.node.observability.telemetry.Metrics}, which reads other
 * packages' counters on each scrape. Only {@link
 * io.rhizome.node.observability.telemetry.OtlpTracing} runs on the request path, and only if
 * configured. Features register their own metrics. No other package uses OpenTelemetry or Logback.
 *
 * <p>A span: {@code OtlpTracing} -> {@code SpanSpool} -> {@code DiskQueue}; then {@code
 * SenderThread} -> {@code QueueSender}, with {@code SendSchedule} -> {@code OutboundHttp}.
 */
@NullMarked
package io.rhizome.node.observability.telemetry;

import org.jspecify.annotations.NullMarked;
