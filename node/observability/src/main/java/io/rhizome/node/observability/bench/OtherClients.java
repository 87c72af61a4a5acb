// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Watches the real requests during a test under load, in reports that never contain the test's own.
 * Does not block. Not thread-safe.
 */
final class OtherClients {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The failures that load can cause. */
  private static final List<String> HARMS = List.of("overloaded", "deadline_exceeded");

  private final String model;
  private final UnaryOperator<String> ownName;
  private final Supplier<CompletableFuture<Report>> reports;
  private final Report before;
  private Report latest;
  private @Nullable CompletableFuture<Report> next;
  private long askedNanos;
  private boolean harmed;

  /**
   * Begins to watch.
   *
   * @param ownName gives the model that a name stands for
   * @param before what {@code reports} gave before the test
   * @param reports reads the sums from a fixed minute until now
   */
  OtherClients(
      String model,
      UnaryOperator<String> ownName,
      Report before,
      Supplier<CompletableFuture<Report>> reports,
      long nowNanos) {
    this.model = model;
    this.ownName = ownName;
    this.before = before;
    this.latest = before;
    this.reports = reports;
    this.askedNanos = nowNanos;
  }

  /**
   * True once requests for any model have failed or fallen back, as they do under too much load.
   */
  boolean suffer(long nowNanos) {
    if (next != null && next.isDone()) {
      latest = next.isCompletedExceptionally() ? latest : next.join();
      next = null;
      Map<String, Long> earlier = harmsByModel(before);
      harmsByModel(latest)
          .forEach((name, now) -> harmed |= isHarmed(name, earlier.getOrDefault(name, 0L), now));
    }
    if (next == null && nowNanos - askedNanos >= INTERVAL_NANOS) {
      askedNanos = nowNanos;
      next = reports.get();
    }
    return harmed;
  }

  /** Another model that failed in this way before the test has a trouble of its own. */
  private boolean isHarmed(String name, long earlier, long now) {
    return now > earlier && (earlier == 0 || name.equals(model));
  }

  /** A request that fell back is a success of the fallback, so it is added to its first choice. */
  private Map<String, Long> harmsByModel(Report report) {
    Map<String, Long> harms = new HashMap<>();
    for (ModelReport each : report.getModelsList()) {
      HARMS.forEach(
          reason -> harms.merge(each.getModel(), each.getFailedOrDefault(reason, 0), Long::sum));
      each.getInPlaceOfMap()
          .forEach((asked, count) -> harms.merge(ownName.apply(asked), count, Long::sum));
    }
    return harms;
  }

  /** The real requests for the tested model so far. */
  long requests() {
    return Math.max(0, count(of(latest, model)) - count(of(before, model)));
  }

  private static long count(ModelReport model) {
    return model.getSucceeded() + ReportSum.failures(model);
  }

  private static ModelReport of(Report report, String model) {
    return report.getModelsList().stream()
        .filter(each -> each.getModel().equals(model))
        .findFirst()
        .orElse(ModelReport.getDefaultInstance());
  }
}
