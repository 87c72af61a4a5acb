// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.history;

import io.rhizome.mesh.v1.HistoryRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to the file of their hour, each with its length and checksum. Records that the
 * disk refuses stay in memory, can be read there, and are written with the next flush.
 */
final class HourFiles {
  private static final int HEADER_BYTES = 8;

  private final HistoryDisk disk;
  private final NavigableMap<Long, HourFile> files = new TreeMap<>();
  private long bytes;
  private long unwrittenBytes;
  private @Nullable IOException failure;

  /** Receives the records of earlier runs. */
  interface Loader {
    void onRecord(HistoryRecord record, int offset);
  }

  private static final class HourFile {
    final NavigableMap<Integer, byte[]> unwritten = new TreeMap<>();
    int size;
  }

  HourFiles(HistoryDisk disk) {
    this.disk = disk;
  }

  /** Reads all files, oldest first. A file ends before its first torn or damaged record. */
  void load(Loader loader) throws IOException {
    for (Map.Entry<Long, Integer> stored : disk.sizes().entrySet()) {
      ByteBuffer content = ByteBuffer.wrap(disk.read(stored.getKey(), 0, stored.getValue()));
      HourFile file = new HourFile();
      files.put(stored.getKey(), file);
      for (byte[] body = nextBody(content); body != null; body = nextBody(content)) {
        loader.onRecord(HistoryRecord.parseFrom(body), file.size);
        file.size = content.position();
      }
      bytes += file.size;
    }
  }

  private static byte @Nullable [] nextBody(ByteBuffer content) {
    if (content.remaining() < HEADER_BYTES) {
      return null;
    }
    int length = content.getInt();
    int checksum = content.getInt();
    if (length <= 0 || length > content.remaining()) {
      return null;
    }
    byte[] body = new byte[length];
    content.get(body);
    return checksum(body) == checksum ? body : null;
  }

  private static int checksum(byte[] body) {
    CRC32C crc = new CRC32C();
    crc.update(body);
    return (int) crc.getValue();
  }

  /** Adds a record, and returns its offset. */
  int append(long hour, HistoryRecord record) {
    HourFile file = files.computeIfAbsent(hour, first -> new HourFile());
    byte[] body = record.toByteArray();
    int offset = file.size;
    file.unwritten.put(offset, body);
    file.size += HEADER_BYTES + body.length;
    bytes += HEADER_BYTES + body.length;
    unwrittenBytes += HEADER_BYTES + body.length;
    return offset;
  }

  HistoryRecord read(long hour, int offset) {
    try {
      byte[] body = Objects.requireNonNull(files.get(hour)).unwritten.get(offset);
      if (body == null) {
        int length = ByteBuffer.wrap(disk.read(hour, offset, Integer.BYTES)).getInt();
        body = disk.read(hour, offset + HEADER_BYTES, length);
      }
      return HistoryRecord.parseFrom(body);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the history of hour " + hour, e);
    }
  }

  /** Writes the waiting records, oldest hour first. {@link #failure} tells of an error. */
  void flush() {
    if (unwrittenBytes == 0) {
      return;
    }
    try {
      for (Map.Entry<Long, HourFile> entry : files.entrySet()) {
        write(entry.getKey(), entry.getValue());
      }
      failure = null;
    } catch (IOException e) {
      failure = e;
    }
  }

  private void write(long hour, HourFile file) throws IOException {
    if (file.unwritten.isEmpty()) {
      return;
    }
    int offset = file.unwritten.firstKey();
    ByteBuffer tail = ByteBuffer.allocate(file.size - offset);
    file.unwritten
        .values()
        .forEach(body -> tail.putInt(body.length).putInt(checksum(body)).put(body));
    disk.write(hour, offset, tail.array());
    file.unwritten.clear();
    unwrittenBytes -= tail.capacity();
  }

  /** Deletes the files before an hour. A file that cannot be deleted is left to the next run. */
  void deleteBefore(long hour) {
    List<Long> old = new ArrayList<>(files.headMap(hour).keySet());
    for (long each : old) {
      HourFile file = Objects.requireNonNull(files.remove(each));
      bytes -= file.size;
      unwrittenBytes -= file.unwritten.isEmpty() ? 0 : file.size - file.unwritten.firstKey();
      try {
        disk.delete(each);
      } catch (IOException e) {
        failure = e;
      }
    }
  }

  long bytes() {
    return bytes;
  }

  long unwrittenBytes() {
    return unwrittenBytes;
  }

  /** The last error of the disk, until a write succeeds. */
  Optional<IOException> failure() {
    return Optional.ofNullable(failure);
  }
}
