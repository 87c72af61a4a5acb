// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest answers to the queries of alerts, so that a round never waits for a link. Not
 * thread-safe.
 */
final class ReportCache {
  private static final Logger log = LoggerFactory.getLogger(ReportCache.class);
  private static final long MINUTE_MILLIS = 60_000;

  /** A region's owner reads its own disk, so it can ask often. */
  private static final long REFRESH_MILLIS = 15_000;

  /** The time after its end by which a minute has reached the region's owners. */
  private static final long ARRIVAL_MILLIS = 20_000;

  private record Key(ReportQuery query, long windowMillis) {}

  private record Entry(long askedMillis, CompletableFuture<ReportAnswer> next, ReportAnswer last) {
    ReportAnswer newest() {
      return next.getNow(last);
    }
  }

  private final MeshReports reports;
  private final Map<Key, Entry> entries = new HashMap<>();

  ReportCache(MeshReports reports) {
    this.reports = reports;
  }

  /**
   * Returns the newest answer for the window that ends with the last whole minute; empty at first.
   */
  ReportAnswer get(ReportQuery query, long windowMillis, long nowMillis) {
    entries.values().removeIf(old -> Math.abs(nowMillis - old.askedMillis()) > 3 * MINUTE_MILLIS);
    Key key = new Key(query, windowMillis);
    Entry entry = entries.get(key);

    if (entry == null
        || (entry.next().isDone() && Math.abs(nowMillis - entry.askedMillis()) >= REFRESH_MILLIS)) {
      long to = (nowMillis - ARRIVAL_MILLIS) / MINUTE_MILLIS * MINUTE_MILLIS;
      CompletableFuture<ReportAnswer> next =
          reports
              .read(query.toBuilder().setFromMillis(to - windowMillis).setToMillis(to).build())
              .exceptionally(error -> {
                log.debug("alerts lack reports", error);
                return ReportAnswer.getDefaultInstance();
              });
      entry =
          new Entry(
              nowMillis, next, entry == null ? ReportAnswer.getDefaultInstance() : entry.newest());
      entries.put(key, entry);
    }
    return entry.newest();
  }
}
