// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.overview.ActivitySample.Link;
import io.rhizome.node.observability.overview.ActivitySample.Model;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.v1.LinkActivity;
import io.rhizome.v1.ModelActivity;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.StatusResponse;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Computes this node's rates from consecutive samples, which it takes on demand. Thread-safe. */
public final class ActivityMeter {
  static final int MAX_LINKS = 16;
  private static final int MAX_MODELS = 64;

  /** The time for which a report is reused, because rates over shorter windows are noisy. */
  private static final long MIN_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long MAX_WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Supplier<ActivitySample> sampler;
  private final LongSupplier nanoClock;
  private @Nullable ActivitySample previous;
  private long previousNanos;
  private NodeActivity report = NodeActivity.getDefaultInstance();

  public ActivityMeter(Supplier<ActivitySample> sampler, LongSupplier nanoClock) {
    this.sampler = sampler;
    this.nanoClock = nanoClock;
  }

  /** Returns the activity since the previous report. Blocks while the sampler does. */
  public synchronized NodeActivity report() {
    long now = nanoClock.getAsLong();
    long elapsedNanos = now - previousNanos;
    if (previous == null || elapsedNanos >= MIN_WINDOW_NANOS) {
      ActivitySample sample = sampler.get();
      Window window =
          previous == null || elapsedNanos > MAX_WINDOW_NANOS
              ? new Window(sample, sample, 0)
              : new Window(previous, sample, elapsedNanos);
      report = window.report();
      previous = sample;
      previousNanos = now;
    }
    return report;
  }

  private record Window(ActivitySample first, ActivitySample last, long nanos) {
    NodeActivity report() {
      StatusResponse from = first.gauges().getStatus();
      StatusResponse to = last.gauges().getStatus();
      return last.gauges().toBuilder()
          .setWindowMillis(TimeUnit.NANOSECONDS.toMillis(nanos))
          .setServedPerSecond(rate(from.getServed(), to.getServed()))
          .setForwardedPerSecond(rate(from.getForwarded(), to.getForwarded()))
          .setFailedPerSecond(rate(first.failedClients(), last.failedClients()))
          .addAllLinks(
              last.links().entrySet().stream()
                  .map(entry -> link(entry.getKey(), entry.getValue()))
                  .filter(link -> link.getRequestsPerSecond() > 0)
                  .sorted(Comparator.comparingDouble(LinkActivity::getRequestsPerSecond).reversed())
                  .limit(MAX_LINKS)
                  .toList())
          .addAllModels(
              last.models().entrySet().stream()
                  .map(entry -> model(entry.getKey(), entry.getValue()))
                  .sorted(
                      Comparator.comparingDouble(ModelActivity::getRequestsPerSecond).reversed())
                  .limit(MAX_MODELS)
                  .toList())
          .build();
    }

    private LinkActivity link(NodeId peer, Link to) {
      Link from = first.links().getOrDefault(peer, to);
      return LinkActivity.newBuilder()
          .setPeer(peer.toString())
          .setRttMicros(to.rttMicros())
          .setRequestsPerSecond(rate(from.requests(), to.requests()))
          .build();
    }

    private ModelActivity model(ModelKey key, Model to) {
      Model from = first.models().getOrDefault(key, Model.UNUSED);
      long succeeded = to.succeeded() - from.succeeded();
      long meanNanos =
          succeeded == 0 ? 0 : (to.succeededNanos() - from.succeededNanos()) / succeeded;
      return ModelActivity.newBuilder()
          .setName(key.model())
          .setVersion(key.version())
          .setSucceeded(to.succeeded())
          .setFailed(to.failed())
          .setRequestsPerSecond(
              rate(from.succeeded() + from.failed(), to.succeeded() + to.failed()))
          .setMeanMicros(TimeUnit.NANOSECONDS.toMicros(meanNanos))
          .build();
    }

    /** Returns the increase per second, to two decimal places; 0 for a counter that was reset. */
    private double rate(long from, long to) {
      return to <= from ? 0 : Math.round((to - from) * 1e9 / nanos * 100) / 100.0;
    }
  }
}
