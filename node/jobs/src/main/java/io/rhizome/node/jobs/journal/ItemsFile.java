// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.store.FilePieces;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * An append-only file of items, each prefixed with its length (4 bytes, big-endian). A reopened
 * file continues after the last complete item. Small items are written together. Blocks on disk.
 * Not thread-safe.
 */
public final class ItemsFile implements AutoCloseable {
  static final int LENGTH_BYTES = 4;

  private static final int BUFFER_BYTES = 64 << 10;

  private final FileChannel channel;
  private final ByteBuffer unwritten = ByteBuffer.allocate(BUFFER_BYTES);
  private int unwrittenItems;

  /** The items in the file, and their end offset. */
  private int items;

  private long end;

  private ItemsFile(FileChannel channel) {
    this.channel = channel;
  }

  /** Opens the file, and creates it if necessary. */
  static ItemsFile open(Path file) throws IOException {
    Files.createDirectories(file.toAbsolutePath().resolveSibling(""));
    FileChannel channel = FileChannel.open(file, CREATE, READ, WRITE);
    ItemsFile opened = new ItemsFile(channel);
    opened.items = scan(channel, end -> opened.end = end);
    opened.truncate(opened.end);
    return opened;
  }

  /** Passes on the end offset of each complete item of a file, and returns their number. */
  static int scan(FileChannel channel, LongConsumer ends) throws IOException {
    long size = channel.size();
    // Not closed: that would close the channel.
    DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(Channels.newInputStream(channel.position(0)), BUFFER_BYTES));
    int count = 0;
    long end = 0;
    try {
      while (true) {
        int length = in.readInt();
        if (length < 0 || length > size - end - LENGTH_BYTES) {
          return count;
        }
        in.skipNBytes(length);
        end += LENGTH_BYTES + length;
        ends.accept(end);
        count++;
      }
    } catch (EOFException noCompleteItemFollows) {
      return count;
    }
  }

  private void truncate(long to) throws IOException {
    channel.truncate(to);
    channel.position(to);
  }

  public int items() {
    return items + unwrittenItems;
  }

  public long bytes() {
    return end + unwritten.position();
  }

  /** Removes all items. */
  public void clear() throws IOException {
    truncate(0);
    unwritten.clear();
    unwrittenItems = 0;
    items = 0;
    end = 0;
  }

  /** Appends an item. A failure drops all items that were not written yet. */
  public void add(byte[] item) throws IOException {
    int framedBytes = LENGTH_BYTES + item.length;
    if (framedBytes > unwritten.remaining()) {
      flush();
    }
    if (framedBytes > unwritten.remaining()) {
      write(ByteBuffer.allocate(framedBytes).putInt(item.length).put(item), 1);
    } else {
      unwritten.putInt(item.length).put(item);
      unwrittenItems++;
    }
  }

  /** Writes all items, without forcing them. A failure drops those that were not written yet. */
  public void flush() throws IOException {
    try {
      write(unwritten, unwrittenItems);
    } finally {
      unwritten.clear();
      unwrittenItems = 0;
    }
  }

  private void write(ByteBuffer framed, int count) throws IOException {
    int bytes = framed.position();
    try {
      FilePieces.write(channel, framed.flip());
    } catch (IOException e) {
      truncate(end);
      throw e;
    }
    end += bytes;
    items += count;
  }

  /** Returns the end offset and digest of each slice of a job with these items. */
  List<JournalEntry.Part> slices(int sliceItems) throws IOException {
    flush();
    long[] ends = new long[(items + sliceItems - 1) / sliceItems];
    int[] scanned = {0};
    int count = scan(channel, at -> ends[scanned[0]++ / sliceItems] = at);
    channel.position(end);
    if (count != items) {
      throw new IOException(
          "%d of %d items can be read back; check the disk".formatted(count, items));
    }
    List<JournalEntry.Part> slices = new ArrayList<>();
    long from = 0;
    for (long to : ends) {
      slices.add(new JournalEntry.Part(to, JobFile.digest(channel, from, to)));
      from = to;
    }
    return slices;
  }

  /** Appends the trailer. */
  void end(ByteBuffer trailer) throws IOException {
    FilePieces.write(channel, trailer);
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      flush();
    }
  }
}
