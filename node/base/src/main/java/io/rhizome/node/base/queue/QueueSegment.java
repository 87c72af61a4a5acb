// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.store.platform.DirectoryEntries;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/**
 * One file of a {@link DiskQueue}, named after the sequence number of its first record. A record is
 * its length, a CRC-32C of length and content, and the content. Each call opens the file anew, so
 * that an interrupted thread cannot close it for others.
 */
final class QueueSegment {
  static final int HEADER_BYTES = 2 * Integer.BYTES;
  static final String NAME_PATTERN = "[0-9]{18}[.]queue";

  private final Path file;

  /** The sequence number and the offset of the oldest record that is not acknowledged. */
  private long head;

  private long headOffset;

  /** The sequence number and the offset of the next record to append. */
  private long end;

  private long endOffset;

  QueueSegment(Path directory, long first) {
    file = directory.resolve(String.format(Locale.ROOT, "%018d.queue", first));
    head = first;
    end = first;
  }

  /** Opens a file of an earlier run, up to its first torn record or damaged header. */
  static QueueSegment recover(Path directory, String name) throws IOException {
    QueueSegment segment = new QueueSegment(directory, Long.parseLong(name.substring(0, 18)));
    segment.endOffset = Files.size(segment.file);
    segment.end = Long.MAX_VALUE;
    long[] tornBytes = {0};
    segment.walk((sequence, content, checksum) -> {
      // A crash may leave zeros in place of a record's end.
      boolean torn = checksum(content) != checksum && content[content.length - 1] == 0;
      tornBytes[0] = torn ? HEADER_BYTES + content.length : 0;
      return true;
    });
    if (tornBytes[0] > 0) {
      segment.end--;
      segment.endOffset -= tornBytes[0];
    }
    return segment;
  }

  /**
   * Tests whether the file goes on after its last record with other bytes than a crash leaves:
   * zeros, or the beginning of a record.
   */
  boolean endsInDamage(long maxRecordBytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, READ)) {
      InputStream in =
          new BufferedInputStream(Channels.newInputStream(channel.position(endOffset)));
      ByteBuffer header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
      if (header.remaining() < HEADER_BYTES) {
        return false;
      }
      int length = header.getInt();
      if (length != 0) {
        return length < 0 || length > maxRecordBytes;
      }
      int next = 0;
      while (next == 0) {
        next = in.read();
      }
      return next > 0;
    }
  }

  /** False if the file was deleted or cut, so that a record appended to it could not be read. */
  boolean isWhole() {
    return file.toFile().length() >= endOffset;
  }

  long head() {
    return head;
  }

  long end() {
    return end;
  }

  long size() {
    return end - head;
  }

  long waitingBytes() {
    return endOffset - headOffset;
  }

  long fileBytes() {
    return endOffset;
  }

  /** Appends records and forces them to disk. After a failure the segment is unchanged. */
  void append(List<byte[]> records, int bytes) throws IOException {
    ByteBuffer batch = ByteBuffer.allocate(bytes);
    records.forEach(record -> batch.putInt(record.length).putInt(checksum(record)).put(record));
    batch.flip();
    try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
      try {
        channel.truncate(endOffset).position(endOffset);
        while (batch.hasRemaining()) {
          // Small writes keep the direct buffer small that the JDK caches for each thread.
          int length = Math.min(batch.remaining(), 64 << 10);
          batch.position(batch.position() + channel.write(batch.slice(batch.position(), length)));
        }
        channel.force(false);
      } catch (IOException e) {
        if (channel.isOpen()) {
          channel.truncate(endOffset);
        }
        throw e;
      }
    }
    if (endOffset == 0) {
      DirectoryEntries.force(file.resolveSibling("."));
    }
    end += records.size();
    endOffset += bytes;
  }

  /**
   * Passes the waiting records from a sequence number on to {@code reader}, until it returns false.
   * Leaves out records whose content is damaged. A damaged header becomes the end of the segment.
   */
  void read(long from, Predicate<DiskQueue.Entry> reader) throws IOException {
    if (from < end) {
      walk((sequence, content, checksum) ->
          sequence < from
              || checksum(content) != checksum
              || reader.test(new DiskQueue.Entry(sequence, content)));
    }
  }

  /** Skips the records before the sequence number {@code next}. */
  void skipTo(long next) throws IOException {
    if (next >= end) {
      head = end;
      headOffset = endOffset;
    } else if (next > head) {
      walk((sequence, content, checksum) -> {
        head++;
        headOffset += HEADER_BYTES + content.length;
        return head < next;
      });
    }
  }

  private interface Visitor {
    /** Returns false to end the walk. */
    boolean visit(long sequence, byte[] content, int checksum);
  }

  private void walk(Visitor visitor) throws IOException {
    if (size() == 0) {
      return;
    }
    long sequence = head;
    long offset = headOffset;
    try (FileChannel channel = FileChannel.open(file, READ)) {
      InputStream in = new BufferedInputStream(Channels.newInputStream(channel.position(offset)));
      while (sequence < end) {
        ByteBuffer header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
        int length = header.remaining() < HEADER_BYTES ? -1 : header.getInt();
        if (length < 0 || length > endOffset - offset - HEADER_BYTES) {
          break;
        }
        int checksum = header.getInt();
        byte[] content = in.readNBytes(length);
        if (content.length < length || (length == 0 && checksum != checksum(content))) {
          break;
        }
        if (!visitor.visit(sequence, content, checksum)) {
          return;
        }
        sequence++;
        offset += HEADER_BYTES + length;
      }
    } catch (NoSuchFileException e) {
      // A deleted file has lost its records, like a damaged one.
    }
    end = sequence;
    endOffset = offset;
  }

  void delete() throws IOException {
    Files.deleteIfExists(file);
  }

  /** Covers the length too, so that the zeros that a crash may leave are no valid record. */
  private static int checksum(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(content.length).array());
    crc.update(content);
    return (int) crc.getValue();
  }
}
