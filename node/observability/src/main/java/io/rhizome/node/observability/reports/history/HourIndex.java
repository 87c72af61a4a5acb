// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.history;

import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.v1.MeshEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The positions of one hour's current records. A later report of a minute replaces the earlier. */
final class HourIndex {
  private final long hour;
  private final Row own = new Row();
  private final Map<String, Row> sites = new HashMap<>();
  private final List<EventPosition> events = new ArrayList<>();

  /** For each node, a bit for each minute whose site report contains the node's. */
  private final Map<Long, Long> mergedMinutes = new HashMap<>();

  private long newestSequence;

  /** A record's place in the files, and in the order of arrival. */
  record Position(long hour, int offset, long sequence) {}

  record EventPosition(EventKey key, String observer, String observerSite, Position position) {
    boolean isOf(FeedSource source) {
      return source instanceof FeedSource.OfNode node
          ? observer.equals(node.name())
          : observerSite.equals(((FeedSource.OfSite) source).site());
    }
  }

  /** The reports of one source by minute. Arrays keep a week of a large region small. */
  private static final class Row {
    final int[] offsets = new int[Minutes.PER_HOUR];
    final int[] nodes = new int[Minutes.PER_HOUR];
    final long[] sequences = new long[Minutes.PER_HOUR];
  }

  HourIndex(long hour) {
    this.hour = hour;
  }

  void add(HistoryRecord record, int offset, long sequence) {
    newestSequence = sequence;
    if (record.hasEvent()) {
      MeshEvent event = record.getEvent();
      events.add(
          new EventPosition(
              EventKey.of(event),
              event.getObserver().intern(),
              event.getObserverSite().intern(),
              new Position(hour, offset, sequence)));
      return;
    }
    int minute = Math.floorMod(record.getReport().getMinute(), Minutes.PER_HOUR);
    Row row =
        record.getOfNode()
            ? own
            : sites.computeIfAbsent(record.getReport().getSite(), s -> new Row());
    row.offsets[minute] = offset;
    row.nodes[minute] = Math.max(1, record.getReport().getNodeMinutes());
    row.sequences[minute] = sequence;
    if (record.getNodesCount() > 0) {
      mergedMinutes.replaceAll((node, minutes) -> minutes & ~(1L << minute));
      record
          .getNodesList()
          .forEach(node -> mergedMinutes.merge(node, 1L << minute, (a, b) -> a | b));
    }
  }

  long newestSequence() {
    return newestSequence;
  }

  List<EventPosition> events() {
    return events;
  }

  /** A node's source is always the own node here, since no other node's reports are kept. */
  private @Nullable Row rowOf(FeedSource source) {
    return source instanceof FeedSource.OfSite site ? sites.get(site.site()) : own;
  }

  /** The nodes in the report of a minute of this hour; 0 if there is no report. */
  int nodesIn(FeedSource source, int minute) {
    Row row = rowOf(source);
    return row == null ? 0 : row.nodes[minute];
  }

  @Nullable Position position(FeedSource source, int minute) {
    Row row = rowOf(source);
    return row == null || row.nodes[minute] == 0
        ? null
        : new Position(hour, row.offsets[minute], row.sequences[minute]);
  }

  /** The minutes since the epoch that have a report, in rising order. */
  long[] minutes(FeedSource source) {
    return IntStream.range(0, Minutes.PER_HOUR)
        .filter(minute -> nodesIn(source, minute) > 0)
        .mapToLong(minute -> hour * Minutes.PER_HOUR + minute)
        .toArray();
  }

  Stream<Position> positions(FeedSource source) {
    return Stream.concat(
        IntStream.range(0, Minutes.PER_HOUR)
            .boxed()
            .flatMap(minute -> Stream.ofNullable(position(source, minute))),
        events.stream().filter(event -> event.isOf(source)).map(EventPosition::position));
  }

  /**
   * Sums up what this hour holds of a feed; 0 for nothing.
   *
   * @param merged true to count a node's minutes in its site's reports, false for its own reports
   */
  int digest(FeedSource source, boolean merged) {
    long sum =
        events.stream()
            .filter(event -> event.isOf(source))
            .mapToLong(event -> event.key().id())
            .sum();
    for (int minute = 0; minute < Minutes.PER_HOUR; minute++) {
      long nodes =
          merged && source instanceof FeedSource.OfNode node
              ? (mergedMinutes.getOrDefault(node.idPrefix(), 0L) >>> minute) & 1
              : nodesIn(source, minute);
      sum += nodes == 0 ? 0 : new SplittableRandom(nodes * Minutes.PER_HOUR + minute).nextLong();
    }
    return Long.hashCode(sum);
  }
}
