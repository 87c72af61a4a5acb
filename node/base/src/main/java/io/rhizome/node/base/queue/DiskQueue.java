// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.store.DiskReserve;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded first-in, first-out queue of byte records in a directory of its own.
 *
 * <ul>
 *   <li>A batch is on disk when {@link #append} returns, unless the queue is one that drops
 *       records. A crash during the call keeps the first records of the batch or none, and never a
 *       part of one.
 *   <li>A record is read until it is acknowledged. A restart may undo the last acknowledgement, and
 *       those that the disk did not take, so delivery is at least once.
 *   <li>Appends leave the {@link DiskReserve} free, but for {@value #RESERVE_USE_BYTES} bytes.
 *       Reading and acknowledging work on a full or read-only disk too.
 *   <li>Each record that is lost is counted.
 * </ul>
 *
 * <p>Thread-safe, for any number of writers and one reader. The counters do not block; all other
 * methods do. The queue keeps no file open. Its files take up to a sixteenth and one batch more
 * than the bound.
 */
public final class DiskQueue {
  private static final Logger log = LoggerFactory.getLogger(DiskQueue.class);

  /** The bound is split into this many files. A full queue drops one file at a time. */
  private static final int SEGMENTS = 16;

  /** A file of acknowledged records is reused up to this size: a new one costs a forced write. */
  private static final long MAX_REUSED_BYTES = 128 << 10;

  private static final int MAX_BATCH_BYTES = 1 << 30;

  /** The files may take this much of the reserve, so that small records pass a full disk. */
  private static final int RESERVE_USE_BYTES = 256 << 10;

  /** The bound on the records that wait in memory, because the disk does not take them. */
  private static final long MAX_UNWRITTEN_BYTES = 1 << 20;

  /** The owner's choice for a batch that the bound or the disk has no room for. */
  public enum WhenFull {
    /**
     * Drops the oldest records, and counts them in {@link DiskQueue#dropped}. Records that the disk
     * does not take wait in memory.
     */
    DROP_OLDEST,
    /** Fails the append. */
    REFUSE
  }

  /** A record and its sequence number, which rises with each record, across restarts too. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared or hashed.
  public record Entry(long sequence, byte[] content) {}

  private final Path directory;
  private final Path cursorFile;
  private final long maxBytes;
  private final WhenFull whenFull;
  private final Deque<QueueSegment> segments = new ArrayDeque<>();

  /** The newest records, which follow those of the segments. */
  private final Deque<Entry> unwritten = new ArrayDeque<>();

  private long unwrittenBytes;
  private long next;
  private @Nullable DiskReserve reserve;
  private @Nullable IOException openFailure;
  private volatile long size;
  private volatile long bytes;
  private ToIntFunction<byte[]> weight = record -> 1;
  private volatile String writeFault = "";
  private final AtomicLong failedWrites = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final AtomicLong damaged = new AtomicLong();

  private DiskQueue(Path directory, long maxBytes, WhenFull whenFull) {
    this.directory = directory;
    this.cursorFile = directory.resolve("cursor");
    this.maxBytes = maxBytes;
    this.whenFull = whenFull;
  }

  /**
   * Opens a queue with the records of earlier runs. The first append creates the directory.
   *
   * @param maxBytes the bound on the waiting records, each of which counts 8 bytes more
   * @throws IOException if the files cannot be read; a queue that drops records leaves them alone
   *     then, and works in memory
   */
  public static DiskQueue open(Path directory, long maxBytes, WhenFull whenFull)
      throws IOException {
    DiskQueue queue = new DiskQueue(directory, maxBytes, whenFull);
    try {
      if (Files.exists(directory)) {
        queue.recover();
      }
      return queue;
    } catch (IOException e) {
      if (whenFull == WhenFull.REFUSE) {
        throw e;
      }
      DiskQueue inMemory = new DiskQueue(directory, maxBytes, whenFull);
      inMemory.openFailure = new IOException(e + "; repair or delete it, and restart the node", e);
      inMemory.onWriteFailed(inMemory.describe(inMemory.openFailure));
      return inMemory;
    }
  }

  private synchronized void recover() throws IOException {
    long cursor = readCursor();
    next = Math.max(0, cursor);
    List<String> names;
    try (Stream<Path> files = Files.list(directory)) {
      names = files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
    }
    for (String name : names) {
      if (name.matches(QueueSegment.NAME_PATTERN)) {
        QueueSegment segment = QueueSegment.recover(directory, name);
        // Dropping the oldest file does not move the cursor.
        if (!segments.isEmpty() || (cursor >= 0 && whenFull == WhenFull.REFUSE)) {
          countDamaged(Math.max(0, segment.head() - next));
        }
        segment.skipTo(next);
        next = Math.max(next, segment.end());
        segments.add(segment);
      }
    }
    if (!segments.isEmpty() && segments.getLast().endsInDamage(maxBytes)) {
      // No later file tells how many records the damage hides.
      countDamaged(1);
    }
    recount();
  }

  /** Lets {@link #dropped} count the items in a record. A damaged record counts as one. */
  public synchronized void countItemsWith(ToIntFunction<byte[]> itemsInRecord) {
    weight = itemsInRecord;
  }

  /**
   * Appends a batch and forces it to disk. After an exception, the queue has none of the batch.
   *
   * @return the sequence number of the batch's first record
   * @throws QueueFullException if the queue refuses when full, or the batch alone exceeds the bound
   * @throws IOException if the queue refuses when full, and the disk fails or is full
   */
  public synchronized long append(List<byte[]> records) throws IOException {
    if (records.isEmpty()) {
      return next;
    }
    long needed = records.stream().mapToLong(DiskQueue::bytesOf).sum();
    if (needed > Math.min(maxBytes, MAX_BATCH_BYTES)
        || (whenFull == WhenFull.REFUSE && bytes + needed > maxBytes)) {
      onWriteFailed(
          "the queue in %s holds %d of %d bytes, and has no room for %d more"
              .formatted(directory, bytes, maxBytes, needed));
      throw new QueueFullException(writeFault);
    }
    try {
      write(
          Stream.concat(unwritten.stream().map(Entry::content), records.stream()).toList(),
          unwrittenBytes + needed);
      writeFault = "";
    } catch (IOException e) {
      onWriteFailed(describe(e));
      if (whenFull == WhenFull.REFUSE) {
        throw new IOException(writeFault, e);
      }
      keepInMemory(records);
    }
    recount();
    while (bytes > maxBytes && segments.size() > 1) {
      QueueSegment oldest = segments.removeFirst();
      recount();
      oldest.read(0, this::countDropped);
      oldest.delete();
    }
    return next - records.size();
  }

  private boolean countDropped(Entry entry) {
    dropped.addAndGet(weight.applyAsInt(entry.content()));
    return true;
  }

  private void onWriteFailed(String fault) {
    writeFault = fault;
    failedWrites.incrementAndGet();
  }

  private String describe(IOException failure) {
    // The message of a subclass is often no more than a path.
    return "cannot write to the queue in %s: %s"
        .formatted(
            directory, failure.getClass() == IOException.class ? failure.getMessage() : failure);
  }

  /** Writes the unwritten records and the new ones that follow them. */
  private void write(List<byte[]> records, long recordBytes) throws IOException {
    if (openFailure != null) {
      throw openFailure;
    }
    long first = next - unwritten.size();
    if (!Files.exists(cursorFile)) {
      // The cursor gets its block now, so that a full disk cannot fail an acknowledgement.
      PrivateDirectory.create(directory);
      writeCursor(segments.isEmpty() ? first : segments.getFirst().head());
    }
    requireRoom(recordBytes);
    QueueSegment tail = tail(first);
    tail.append(records, (int) recordBytes);
    next = tail.end();
    unwritten.clear();
    unwrittenBytes = 0;
  }

  private void requireRoom(long recordBytes) throws IOException {
    if (reserve == null) {
      reserve = DiskReserve.of(directory);
    }
    if (reserve.spareBytes() < recordBytes) {
      while (!segments.isEmpty() && segments.getFirst().size() == 0) {
        segments.removeFirst().delete();
      }
      long fileBytes = segments.stream().mapToLong(QueueSegment::fileBytes).sum();
      if (fileBytes + recordBytes > RESERVE_USE_BYTES) {
        reserve.require(recordBytes);
      }
    }
  }

  /** Returns the segment to append to, which is new if the last one is full or damaged. */
  private QueueSegment tail(long first) throws IOException {
    QueueSegment last = segments.peekLast();
    if (last != null
        && last.end() == first
        && last.fileBytes() <= maxBytes / SEGMENTS
        && last.isWhole()) {
      return last;
    }
    if (last != null && last.fileBytes() == 0) {
      segments.removeLast().delete();
    }
    segments.add(new QueueSegment(directory, first));
    return segments.getLast();
  }

  private void keepInMemory(List<byte[]> records) {
    for (byte[] record : records) {
      unwritten.add(new Entry(next++, record));
      unwrittenBytes += bytesOf(record);
    }
    while (unwrittenBytes > Math.min(maxBytes, MAX_UNWRITTEN_BYTES)) {
      Entry oldest = unwritten.remove();
      unwrittenBytes -= bytesOf(oldest.content());
      countDropped(oldest);
    }
  }

  private static long bytesOf(byte[] record) {
    return QueueSegment.HEADER_BYTES + (long) record.length;
  }

  /**
   * Returns the oldest records without removing them: at most {@code maxRecords}, and no more once
   * they have {@code enoughBytes} together. The list is empty only if the queue is.
   */
  public synchronized List<Entry> peek(int maxRecords, long enoughBytes) throws IOException {
    List<Entry> entries = peekFrom(0, maxRecords, enoughBytes);
    long sizeBefore = size;
    skipTo(entries.isEmpty() ? next : entries.get(0).sequence());
    countDamaged(sizeBefore - size);
    return entries;
  }

  /**
   * Like {@link #peek}, for the records from a sequence number on. It skips damaged records at the
   * start without counting them.
   */
  public synchronized List<Entry> peekFrom(long sequence, int maxRecords, long enoughBytes)
      throws IOException {
    List<Entry> entries = new ArrayList<>();
    long[] room = {enoughBytes};
    read(
        sequence,
        entry -> {
          // The batch ends before a damaged record, which the next call counts.
          if (!entries.isEmpty() && entry.sequence() > entries.get(0).sequence() + entries.size()) {
            return false;
          }
          entries.add(entry);
          room[0] -= entry.content().length;
          return entries.size() < maxRecords && room[0] > 0;
        });
    return entries;
  }

  /** Returns the first record after a sequence number, without removing it. */
  Optional<Entry> peekAfter(long sequence) throws IOException {
    return peekFrom(sequence + 1, 1, 0).stream().findFirst();
  }

  /** Passes the intact records from a sequence number on to a reader, until it returns false. */
  private void read(long from, Predicate<Entry> reader) throws IOException {
    boolean[] wanted = {true};
    try {
      for (QueueSegment segment : segments) {
        if (wanted[0]) {
          segment.read(from, entry -> wanted[0] = reader.test(entry));
        }
      }
    } finally {
      long sizeBefore = size;
      recount();
      countDamaged(sizeBefore - size);
    }
    for (Entry entry : unwritten) {
      wanted[0] = wanted[0] && (entry.sequence() < from || reader.test(entry));
    }
  }

  /** Removes the record with this sequence number and all before it. */
  public synchronized void acknowledge(long sequence) throws IOException {
    if (sequence >= next) {
      throw new IllegalArgumentException("the queue has no record " + sequence + " yet");
    }
    boolean movesCursor = !segments.isEmpty() && sequence >= segments.getFirst().head();
    skipTo(sequence + 1);
    if (!movesCursor) {
      return;
    }
    try {
      saveProgress(sequence + 1);
    } catch (IOException e) {
      // The disk has its own problem. The next acknowledgement covers this one.
      log.debug("a restart would repeat records of {}: {}", directory, e.toString());
    }
  }

  /** Moves the cursor, and deletes the files before it. */
  private void saveProgress(long cursor) throws IOException {
    try {
      writeCursor(cursor);
    } finally {
      long reusedBytes = Math.min(MAX_REUSED_BYTES, maxBytes / SEGMENTS);
      while (!segments.isEmpty()
          && segments.getFirst().size() == 0
          && (segments.size() > 1 || segments.getFirst().fileBytes() > reusedBytes)) {
        segments.removeFirst().delete();
      }
    }
  }

  private void skipTo(long sequence) throws IOException {
    for (QueueSegment segment : segments) {
      long end = segment.end();
      segment.skipTo(sequence);
      countDamaged(end - segment.end());
    }
    while (!unwritten.isEmpty() && unwritten.getFirst().sequence() < sequence) {
      unwrittenBytes -= bytesOf(unwritten.remove().content());
    }
    recount();
  }

  /** The number of waiting records. */
  public long size() {
    return size;
  }

  /** The bytes of the waiting records, as the bound counts them. */
  public long bytes() {
    return bytes;
  }

  /** The records lost to the bound or to a damaged file since the queue was opened. */
  public long dropped() {
    return dropped.get();
  }

  /** The part of {@link #dropped} that damaged or missing files held. */
  long damaged() {
    return damaged.get();
  }

  /** The reason why the latest append did not reach the disk; empty if it did. */
  String writeFault() {
    return writeFault;
  }

  long failedWrites() {
    return failedWrites.get();
  }

  private void countDamaged(long records) {
    damaged.addAndGet(records);
    dropped.addAndGet(records);
  }

  private void recount() {
    size = segments.stream().mapToLong(QueueSegment::size).sum() + unwritten.size();
    bytes = segments.stream().mapToLong(QueueSegment::waitingBytes).sum() + unwrittenBytes;
  }

  /** Overwrites the cursor in place. Its complement follows it, and reveals a torn write. */
  private void writeCursor(long sequence) throws IOException {
    byte[] content =
        ByteBuffer.allocate(2 * Long.BYTES).putLong(sequence).putLong(~sequence).array();
    Files.write(cursorFile, content, CREATE, WRITE, DSYNC);
  }

  /** Returns the first sequence number that is not acknowledged, or -1 if the cursor is lost. */
  private long readCursor() throws IOException {
    if (!Files.exists(cursorFile) || Files.size(cursorFile) != 2 * Long.BYTES) {
      return -1;
    }
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(cursorFile));
    long sequence = content.getLong();
    return content.getLong() == ~sequence ? sequence : -1;
  }
}
