// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.node.jobs.journal.Journal.ChunkConsumer;
import io.rhizome.store.Digest;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.security.MessageDigest;

/**
 * The format of a job's file: the items (see {@link ItemsFile}), the marker -1 in place of a
 * length, the {@link JournalEntry}, and the entry's length. Integers have 4 bytes, big-endian. No
 * item has length -1, so client data in a truncated file cannot be mistaken for the trailer. Memory
 * use does not depend on item size.
 */
final class JobFile {
  private static final int PIECE_BYTES = 256 * 1024;
  private static final int NO_ITEM = -1;

  private JobFile() {}

  /** Encodes the trailer that follows the items. */
  static ByteBuffer trailer(JournalEntry entry) {
    byte[] encoded = entry.encode();
    return ByteBuffer.allocate(2 * ItemsFile.LENGTH_BYTES + encoded.length)
        .putInt(NO_ITEM)
        .put(encoded)
        .putInt(encoded.length)
        .flip();
  }

  /**
   * Reads the trailer.
   *
   * @throws IllegalArgumentException if it is missing or invalid
   */
  static JournalEntry entry(FileChannel file) throws IOException {
    long items = items(file);
    if (items < 0) {
      throw new IllegalArgumentException("the file ends too early");
    }
    long begin = items + ItemsFile.LENGTH_BYTES;
    int length = (int) (file.size() - ItemsFile.LENGTH_BYTES - begin);
    JournalEntry entry = JournalEntry.decode(read(file, begin, length).array());
    if (entry.bytes() != items) {
      throw new IllegalArgumentException("the size of the items does not match the trailer");
    }
    return entry;
  }

  /** Returns the size of the items according to the trailer, or -1 if there is no trailer. */
  private static long items(FileChannel file) throws IOException {
    long end = file.size() - ItemsFile.LENGTH_BYTES;
    int length = end < 0 ? -1 : length(file, end);
    long items = end - length - ItemsFile.LENGTH_BYTES;
    return length < 0 || items < 0 || length(file, items) != NO_ITEM ? -1 : items;
  }

  /** Returns whether a trailer follows the items. The entry's format may be unknown. */
  static boolean isEnded(FileChannel file) throws IOException {
    long items = items(file);
    return items >= 0 && items == endOfItems(file, items);
  }

  private static int length(FileChannel file, long at) throws IOException {
    return read(file, at, ItemsFile.LENGTH_BYTES).getInt();
  }

  /** Reads exactly {@code length} bytes, or throws. */
  private static ByteBuffer read(FileChannel file, long from, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, from + bytes.position()) < 0) {
        throw new EOFException("the file ends after " + (from + bytes.position()) + " bytes");
      }
    }
    return bytes.flip();
  }

  /** The end of the first item that reaches a position. */
  private static long endOfItems(FileChannel file, long end) throws IOException {
    long at = 0;
    while (at < end) {
      at += ItemsFile.LENGTH_BYTES + Integer.toUnsignedLong(length(file, at));
    }
    return at;
  }

  /** Verifies the digests of all slices. */
  static void requireWhole(JournalEntry entry, FileChannel file) throws IOException {
    for (int i = 0; i < entry.slices().size(); i++) {
      requireWhole(entry, i, file);
    }
  }

  /** Verifies the digest of one slice. */
  static void requireWhole(JournalEntry entry, int slice, FileChannel file) throws IOException {
    JournalEntry.Part part = entry.slices().get(slice);
    if (!digest(file, entry.begin(slice), part.end()).equals(part.digest())) {
      throw new IOException(
          "slice " + slice + " of job " + entry.job().id() + " is corrupt; check the disk");
    }
  }

  /** Returns the SHA-256 of the byte range [from, end). */
  static Digest digest(FileChannel file, long from, long end) throws IOException {
    MessageDigest digest = Digest.newSha256();
    read(file, from, end, digest::update);
    return Digest.of(digest.digest());
  }

  /** Reads the byte range [from, end) in chunks of at most 256 KiB. */
  static void read(FileChannel file, long from, long end, ChunkConsumer pieces) throws IOException {
    for (long at = from; at < end; ) {
      int length = (int) Math.min(PIECE_BYTES, end - at);
      pieces.accept(read(file, at, length));
      at += length;
    }
  }
}
