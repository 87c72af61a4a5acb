// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.queue;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.node.runtime.PrivateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A bounded first-in, first-out queue of byte records in a directory of its own.
 *
 * <ul>
 *   <li>A batch is on disk when {@link #append} returns. A crash during the call keeps the first
 *       records of the batch or none, and never a part of one.
 *   <li>A record is read until it is acknowledged. A crash may undo the last acknowledgement, so
 *       delivery is at least once.
 *   <li>A full disk fails appends and harms nothing. Reading and acknowledging still work.
 * </ul>
 *
 * <p>Thread-safe, for any number of writers and one reader. The counters do not block; all other
 * methods do. The queue keeps no file open. Its files take up to a sixteenth and one batch more
 * than the bound.
 */
public final class DiskQueue {
  /** The bound is split into this many files. A full queue drops one file at a time. */
  private static final int SEGMENTS = 16;

  private static final int MAX_BATCH_BYTES = 1 << 30;

  /** The owner's choice for a batch that exceeds the bound. */
  public enum WhenFull {
    /** Drops the oldest records, and counts them in {@link DiskQueue#dropped}. */
    DROP_OLDEST,
    /** Throws {@link QueueFullException}. */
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
  private long next;
  private volatile long size;
  private volatile long bytes;
  private final AtomicLong dropped = new AtomicLong();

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
   */
  public static DiskQueue open(Path directory, long maxBytes, WhenFull whenFull)
      throws IOException {
    DiskQueue queue = new DiskQueue(directory, maxBytes, whenFull);
    if (Files.exists(directory)) {
      queue.recover();
    }
    return queue;
  }

  private synchronized void recover() throws IOException {
    next = readCursor();
    List<String> names;
    try (Stream<Path> files = Files.list(directory)) {
      names = files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
    }
    for (String name : names) {
      if (name.matches(QueueSegment.NAME_PATTERN)) {
        QueueSegment segment = QueueSegment.recover(directory, name);
        if (!segments.isEmpty()) {
          dropped.addAndGet(Math.max(0, segment.head() - next));
        }
        segment.skipTo(next);
        next = Math.max(next, segment.end());
        segments.add(segment);
      }
    }
    recount();
  }

  /**
   * Appends a batch and forces it to disk.
   *
   * @throws QueueFullException if the queue refuses when full, or the batch alone exceeds the bound
   * @throws IOException if the disk fails or is full; the queue has none of the batch
   */
  public synchronized void append(List<byte[]> records) throws IOException {
    if (records.isEmpty()) {
      return;
    }
    long needed =
        records.stream().mapToLong(r -> QueueSegment.HEADER_BYTES + (long) r.length).sum();
    if (needed > Math.min(maxBytes, MAX_BATCH_BYTES)
        || (whenFull == WhenFull.REFUSE && bytes + needed > maxBytes)) {
      throw new QueueFullException(
          "the queue in %s holds %d of %d bytes, and has no room for %d more"
              .formatted(directory, bytes, maxBytes, needed));
    }
    try {
      QueueSegment tail = tail();
      tail.append(records, (int) needed);
      next = tail.end();
      recount();
      while (bytes > maxBytes && segments.size() > 1) {
        dropped.addAndGet(segments.getFirst().size());
        segments.removeFirst().delete();
        recount();
      }
    } catch (IOException e) {
      throw new IOException("cannot write to the queue in " + directory + ": " + e, e);
    }
  }

  /** Returns the segment to append to, which is new if the last one is full or damaged. */
  private QueueSegment tail() throws IOException {
    QueueSegment last = segments.peekLast();
    if (last != null && last.end() == next && last.fileBytes() <= maxBytes / SEGMENTS) {
      return last;
    }
    if (!Files.exists(cursorFile)) {
      // The cursor gets its block now, so that a full disk cannot fail an acknowledgement.
      PrivateDirectory.create(directory);
      writeCursor(0);
    }
    segments.add(new QueueSegment(directory, next));
    return segments.getLast();
  }

  /**
   * Returns the oldest records without removing them: at most {@code maxRecords}, and no more once
   * they have {@code enoughBytes} together. The list is empty only if the queue is.
   */
  public synchronized List<Entry> peek(int maxRecords, long enoughBytes) throws IOException {
    List<Entry> entries = new ArrayList<>();
    long[] room = {enoughBytes};
    for (QueueSegment segment : segments) {
      if (entries.size() >= maxRecords || (room[0] <= 0 && !entries.isEmpty())) {
        break;
      }
      long end = segment.end();
      segment.read(
          entry -> {
            entries.add(entry);
            room[0] -= entry.content().length;
            return entries.size() < maxRecords && room[0] > 0;
          });
      dropped.addAndGet(end - segment.end());
    }
    recount();
    return entries;
  }

  /** Removes the record with this sequence number and all before it. */
  public synchronized void acknowledge(long sequence) throws IOException {
    if (sequence >= next) {
      throw new IllegalArgumentException("the queue has no record " + sequence + " yet");
    }
    if (segments.isEmpty() || sequence < segments.getFirst().head()) {
      return;
    }
    for (QueueSegment segment : segments) {
      segment.skipTo(sequence + 1);
    }
    recount();
    try {
      writeCursor(sequence + 1);
    } finally {
      // The last file stays unless it is full: creating a file costs a further forced write.
      while (!segments.isEmpty()
          && segments.getFirst().size() == 0
          && (segments.size() > 1 || segments.getFirst().fileBytes() > maxBytes / SEGMENTS)) {
        segments.removeFirst().delete();
      }
    }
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

  private void recount() {
    size = segments.stream().mapToLong(QueueSegment::size).sum();
    bytes = segments.stream().mapToLong(QueueSegment::waitingBytes).sum();
  }

  /** Overwrites the cursor in place. Its complement follows it, and reveals a torn write. */
  private void writeCursor(long sequence) throws IOException {
    byte[] content =
        ByteBuffer.allocate(2 * Long.BYTES).putLong(sequence).putLong(~sequence).array();
    Files.write(cursorFile, content, CREATE, WRITE, DSYNC);
  }

  /** Returns the first sequence number that is not acknowledged, or 0 if the cursor is lost. */
  private long readCursor() throws IOException {
    if (!Files.exists(cursorFile) || Files.size(cursorFile) != 2 * Long.BYTES) {
      return 0;
    }
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(cursorFile));
    long sequence = content.getLong();
    return content.getLong() == ~sequence ? sequence : 0;
  }
}
