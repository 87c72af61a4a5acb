// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.history;

import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.mesh.v1.HourDigests;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.history.HourIndex.Position;
import io.rhizome.v1.MeshEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The reports and events that one node keeps: its own, and those of the sites that it owns or
 * keeps. Holds a week of running time, or less if that would exceed its bytes; the oldest hour goes
 * first. Not thread-safe.
 */
public final class History {
  /** The bound on the files of a node. A busy site's week takes 10 to 50 MB. */
  public static final long MAX_BYTES = 256L << 20;

  /** The records that wait in memory while the disk is full. */
  private static final long MAX_UNWRITTEN_BYTES = 8L << 20;

  /** Leaves room for the death and return of 5,000 nodes, as several owners record them. */
  public static final int MAX_EVENTS_PER_HOUR = 50_000;

  /** Bounds the index of events to about 20 MB. */
  public static final int MAX_EVENTS = 100_000;

  /** A week begins and ends within an hour, so it touches one more than it lasts. */
  private static final int HOURS_OF_A_WEEK = Minutes.KEPT / Minutes.PER_HOUR + 1;

  private final HourFiles files;
  private final long maxBytes;
  private final NavigableMap<Long, HourIndex> hours = new TreeMap<>();
  private final Set<EventKey> eventIds = new HashSet<>();
  private long sequence;
  private long horizonHour;

  private History(HistoryDisk disk, long maxBytes) {
    this.files = new HourFiles(disk);
    this.maxBytes = maxBytes;
  }

  /** Opens a history with the records of earlier runs. */
  public static History open(HistoryDisk disk, long maxBytes) throws IOException {
    History history = new History(disk, maxBytes);
    history.files.load(history::index);
    return history;
  }

  private static long hourOf(HistoryRecord record) {
    return Minutes.hourOf(minuteOf(record));
  }

  public static long minuteOf(HistoryRecord record) {
    return record.hasEvent()
        ? Minutes.of(record.getEvent().getTimeMillis())
        : record.getReport().getMinute();
  }

  private void index(HistoryRecord record, int offset) {
    hours.computeIfAbsent(hourOf(record), HourIndex::new).add(record, offset, ++sequence);
    if (record.hasEvent()) {
      eventIds.add(EventKey.of(record.getEvent()));
    }
  }

  /**
   * Adds a record, which replaces a report of the same source and minute. Ignores a known event,
   * and records before the horizon. The record is durable after the next {@link #flush}.
   */
  public void put(HistoryRecord record) {
    long hour = hourOf(record);
    if (hour >= horizonHour && !(record.hasEvent() && refuses(record.getEvent(), hour))) {
      index(record, files.append(hour, record));
    }
  }

  private boolean refuses(MeshEvent event, long hour) {
    HourIndex index = hours.get(hour);
    return eventIds.contains(EventKey.of(event))
        || (index != null && index.events().size() >= MAX_EVENTS_PER_HOUR);
  }

  /** Drops the hours beyond the bounds, and writes the new records. */
  public void flush(long nowMinute) {
    // The clock may have jumped ahead, so an hour goes only once a week of others has replaced it.
    while (hours.size() > HOURS_OF_A_WEEK && hours.firstKey() < oldestHour(nowMinute)) {
      dropBefore(hours.firstKey() + 1);
    }
    while ((files.bytes() > maxBytes || eventIds.size() > MAX_EVENTS)
        && !hours.isEmpty()
        && hours.firstKey() < Minutes.hourOf(nowMinute)) {
      dropBefore(hours.firstKey() + 1);
    }
    // A clock that was ahead must not leave the horizon in the future.
    horizonHour = Math.min(horizonHour, Minutes.hourOf(nowMinute));
    files.flush();
  }

  /** The hour in which the week before a minute begins. */
  public static long oldestHour(long nowMinute) {
    return Minutes.hourOf(nowMinute - Minutes.KEPT);
  }

  private void dropBefore(long hour) {
    if (hour > horizonHour) {
      horizonHour = hour;
      Map<Long, HourIndex> old = hours.headMap(hour);
      old.values().forEach(index -> index.events().forEach(event -> eventIds.remove(event.key())));
      old.clear();
      files.deleteBefore(hour);
    }
  }

  /** True if nothing more should be added, because neither disk nor memory can take it. */
  public boolean isFull() {
    return files.unwrittenBytes() > MAX_UNWRITTEN_BYTES || files.bytes() > 2 * maxBytes;
  }

  /** The amounts that count against the bounds of a history. */
  public record Size(long bytes, int events, int eventsOfHour) {
    public static final Size EMPTY = new Size(0, 0, 0);
  }

  /** Returns the present size, with the events of the current hour. */
  public Size size(long nowMinute) {
    HourIndex hour = hours.get(Minutes.hourOf(nowMinute));
    return new Size(files.bytes(), eventIds.size(), hour == null ? 0 : hour.events().size());
  }

  /** The error that keeps records from the disk, if there is one. */
  public Optional<IOException> failure() {
    return files.failure();
  }

  /** The oldest minute that the history accepts. */
  public long horizonMinute() {
    return horizonHour * Minutes.PER_HOUR;
  }

  /** The nodes in a minute's report; 0 if there is none. */
  public int nodesIn(FeedSource source, long minute) {
    HourIndex index = hours.get(Minutes.hourOf(minute));
    return index == null ? 0 : index.nodesIn(source, Math.floorMod(minute, Minutes.PER_HOUR));
  }

  public Optional<HistoryRecord> report(FeedSource source, long minute) {
    return Optional.ofNullable(hours.get(Minutes.hourOf(minute)))
        .map(index -> index.position(source, Math.floorMod(minute, Minutes.PER_HOUR)))
        .map(this::read);
  }

  private HistoryRecord read(Position position) {
    return files.read(position.hour(), position.offset());
  }

  public OptionalLong firstMinute(FeedSource source) {
    long[] minutes = firstWithReports(hours.values(), source);
    return minutes.length == 0 ? OptionalLong.empty() : OptionalLong.of(minutes[0]);
  }

  public OptionalLong newestMinute(FeedSource source) {
    long[] minutes = firstWithReports(hours.descendingMap().values(), source);
    return minutes.length == 0
        ? OptionalLong.empty()
        : OptionalLong.of(minutes[minutes.length - 1]);
  }

  private static long[] firstWithReports(Collection<HourIndex> indexes, FeedSource source) {
    for (HourIndex index : indexes) {
      long[] minutes = index.minutes(source);
      if (minutes.length > 0) {
        return minutes;
      }
    }
    return new long[0];
  }

  /** The events of an hour, in the order of their arrival. */
  public List<MeshEvent> events(long hour) {
    HourIndex index = hours.get(hour);
    return index == null
        ? List.of()
        : index.events().stream().map(event -> read(event.position()).getEvent()).toList();
  }

  /** Sums up what this history has received of a feed, so that a peer sends only the rest. */
  public HourDigests digests(FeedSource source, long nowMinute) {
    long oldest = Math.max(horizonHour, oldestHour(nowMinute));
    HourDigests.Builder held = HourDigests.newBuilder().setHorizonHour(oldest);
    for (long hour = oldest; hour <= Minutes.hourOf(nowMinute); hour++) {
      HourIndex index = hours.get(hour);
      int digest = index == null ? 0 : index.digest(source, true);
      if (held.getDigestsCount() > 0 || digest != 0) {
        held.addDigests(digest).setFirstHour(hour + 1 - held.getDigestsCount());
      }
    }
    return held.build();
  }

  /**
   * Returns the records of a feed that arrived after a cursor, in the order of their arrival. That
   * is oldest first, but for late reports. A page has at least one record if any is due.
   *
   * @param held what the caller has; null if its cursor says all
   */
  public FeedPage.Builder page(
      FeedSource source, long cursor, @Nullable HourDigests held, int maxPageBytes) {
    List<Position> due = new ArrayList<>();
    hours.forEach((hour, index) -> {
      if (index.newestSequence() > cursor && (held == null || lacks(held, hour, index, source))) {
        index.positions(source).filter(each -> each.sequence() > cursor).forEach(due::add);
      }
    });
    due.sort(Comparator.comparingLong(Position::sequence));
    FeedPage.Builder page = FeedPage.newBuilder().setCursor(sequence);
    int bytes = 0;
    for (Position position : due) {
      if (bytes >= maxPageBytes) {
        return page.setCursor(position.sequence() - 1).setMore(true);
      }
      HistoryRecord record = read(position);
      bytes += record.getSerializedSize();
      page.addRecords(record);
    }
    return page;
  }

  private static boolean lacks(HourDigests held, long hour, HourIndex index, FeedSource source) {
    long at = hour - held.getFirstHour();
    int digest = at >= 0 && at < held.getDigestsCount() ? held.getDigests((int) at) : 0;
    return hour >= held.getHorizonHour() && digest != index.digest(source, false);
  }
}
