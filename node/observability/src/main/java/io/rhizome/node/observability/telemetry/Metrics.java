// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.rhizome.gossip.transport.GossipStats;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.scheduler.Load;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's metrics: Triton's {@code nv_inference_*} for the local executor, {@code rhizome_*} for
 * the mesh, and {@code jvm_*} and others for the process. The registry is built on the first scrape
 * and values are read at scrape time, so requests only update counters. Thread-safe.
 */
public final class Metrics {
  private final Sources sources;
  private @Nullable PrometheusMeterRegistry registry;

  /**
   * The metric sources. Each is read on every scrape, from any thread, and must not block.
   *
   * @param counters request outcomes
   * @param load this node's load
   * @param gossip gossip transport statistics
   * @param rssBytes resident memory of the process
   * @param gpus this machine's GPUs
   * @param features registers the metrics of features, before the first scrape
   * @param tracing null if tracing is off
   */
  public record Sources(
      RequestCounters counters,
      Supplier<Load> load,
      Supplier<GossipStats> gossip,
      LongSupplier rssBytes,
      Supplier<List<Gpu>> gpus,
      Consumer<PrometheusMeterRegistry> features,
      @Nullable OtlpTracing tracing) {}

  public Metrics(Sources sources) {
    this.sources = sources;
  }

  /** All metrics in the Prometheus text format 0.0.4. Takes some milliseconds. */
  public String scrape() {
    return TritonMetrics.text(sources.counters().models(), sources.gpus().get())
        + registry().scrape();
  }

  /** The registry's metrics, including those that a scrape omits because they have no series. */
  public MetricSnapshots declared() {
    return registry().getPrometheusRegistry().scrape();
  }

  private synchronized PrometheusMeterRegistry registry() {
    PrometheusMeterRegistry known = registry;
    if (known == null) {
      known = new Meters(sources).registry();
      registry = known;
    }
    return known;
  }
}
