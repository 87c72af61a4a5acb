// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A file whose chunks are downloaded in any order. It survives restarts: existing chunks are
 * verified against the index and kept, and so are the beginnings of unfinished ones. The file is
 * invisible in the store until {@link #commit}.
 *
 * <p>The file's digest grows chunk by chunk, through {@link #hashNext}, {@link #verifyNext} and
 * {@link #commit}. One thread at a time may call these. {@link #writeRange}, {@link #verify} and
 * {@link #force} may run beside them. Blocks on disk.
 */
public final class PartialFile implements AutoCloseable {
  /** Ranges begin at multiples of this size within their chunk. */
  public static final int BLOCK_BYTES = 4 << 10;

  private static final int READ_BYTES = 64 << 10;

  /**
   * The JVM uses its fastest SHA-256 only after tens of thousands of updates. Small updates reach
   * that number within the first 100 MB.
   */
  private static final int HASH_BYTES = 4 << 10;

  private static final int MAX_BEGUN = 64;
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(BLOCK_BYTES).asReadOnlyBuffer();

  private final Manifest.File file;
  private final Path data;
  private final Path indexFile;
  private final BlobPaths target;
  private final FileChannel channel;
  private MessageDigest whole = Digest.newSha256();
  private ChunkIndex followed = new ChunkIndex(List.of());

  /** The prefix digests of the chunks that {@link #whole} has taken. */
  private final List<Digest> prefixes = new ArrayList<>();

  /**
   * What a file contains so far.
   *
   * @param chunks the positions of the verified chunks
   * @param begunBytes the unverified bytes at the start of some other chunks, by position
   */
  public record Contents(BitSet chunks, SortedMap<Integer, Integer> begunBytes) {
    /** Whole chunks only. */
    public Contents(BitSet chunks) {
      this(chunks, new TreeMap<>());
    }
  }

  PartialFile(Manifest.File file, Path data, Path indexFile, BlobPaths target) throws IOException {
    this.file = file;
    this.data = data;
    this.indexFile = indexFile;
    this.target = target;
    try {
      this.channel = FileChannel.open(data, CREATE, READ, WRITE);
    } catch (IOException e) {
      throw DurableFiles.cannot("create", data, e);
    }
  }

  /** The index saved by an earlier attempt, if any. */
  public Optional<ChunkIndex> index() throws IOException {
    return IndexFiles.read(indexFile, file.bytes());
  }

  /**
   * Sets the chunk index, which must match the file size.
   *
   * @return what is already present
   */
  public Contents useIndex(ChunkIndex index) throws IOException {
    if (index.bytes() != file.bytes()) {
      throw new IllegalArgumentException(
          "an index of %d bytes for a file of %d".formatted(index.bytes(), file.bytes()));
    }
    IndexFiles.write(indexFile, index);
    followed = index;
    whole = Digest.newSha256();
    prefixes.clear();
    Contents here = new Contents(new BitSet(index.chunks().size()));
    ByteBuffer buffer = ByteBuffer.allocate(Chunker.MAX_BYTES);
    long size = channel.size();
    for (int i = 0; i < index.chunks().size(); i++) {
      Chunk chunk = index.chunks().get(i);
      buffer.clear().limit((int) Math.max(0, Math.min(chunk.length(), size - chunk.offset())));
      readFully(buffer, chunk.offset());
      int written = writtenBytes(buffer.flip());
      if (buffer.limit() == chunk.length() && Digest.sha256(buffer).equals(chunk.digest())) {
        here.chunks().set(i);
      } else if (written > 0
          && written + BLOCK_BYTES <= chunk.length()
          && here.begunBytes().size() < MAX_BEGUN) {
        here.begunBytes().put(i, written);
      }
    }
    return here;
  }

  /**
   * Counts the bytes before the first block of zeros, which is how a gap in the file reads. A wrong
   * guess costs only time, since the chunk is verified in the end.
   */
  private static int writtenBytes(ByteBuffer chunk) {
    int at = 0;
    while (at + BLOCK_BYTES <= chunk.limit() && !chunk.slice(at, BLOCK_BYTES).equals(ZEROS)) {
      at += BLOCK_BYTES;
    }
    return at;
  }

  /** Writes unverified bytes at an offset within a chunk. */
  public void writeRange(Chunk chunk, int offset, ByteBuffer bytes) throws IOException {
    Objects.checkFromIndexSize(offset, bytes.remaining(), chunk.length());
    try {
      FilePieces.write(channel, bytes, chunk.offset() + offset);
    } catch (IOException e) {
      throw DurableFiles.cannot("write", data, e);
    }
  }

  /** True if the written ranges of a chunk match its digest. */
  public boolean verify(Chunk chunk) throws IOException {
    MessageDigest sha256 = Digest.newSha256();
    hash(sha256, chunk);
    return Digest.of(sha256.digest()).equals(chunk.digest());
  }

  /** Adds the next chunk to the file's digest. The chunk must have been verified. */
  public void hashNext() throws IOException {
    hash(whole, followed.chunks().get(prefixes.size()));
    prefixes.add(Digest.soFar(whole));
  }

  /**
   * Verifies the next chunk and adds it to the file's digest, in one pass. The index must have
   * prefix digests. If that of the chunk does not match, the chunk's own digest decides.
   *
   * @return false, without adding the chunk, if its bytes are wrong
   */
  public boolean verifyNext() throws IOException {
    Chunk chunk = followed.chunks().get(prefixes.size());
    MessageDigest extended = Digest.copy(whole);
    hash(extended, chunk);
    Digest prefix = Digest.soFar(extended);
    if (!prefix.equals(followed.prefixes().get(prefixes.size())) && !verify(chunk)) {
      return false;
    }
    whole = extended;
    prefixes.add(prefix);
    return true;
  }

  /** Forces what has been written to disk, which shortens {@link #commit}. */
  public void force() throws IOException {
    try {
      channel.force(true);
    } catch (IOException e) {
      throw DurableFiles.cannot("force", data, e);
    }
  }

  /**
   * Verifies the whole file, forces it to disk and makes it visible.
   *
   * @throws DamagedFileException if the digest does not match; the wrong index is deleted, and the
   *     data is kept to be checked against the next index
   */
  public void commit() throws IOException {
    channel.truncate(file.bytes());
    while (prefixes.size() < followed.chunks().size()) {
      hashNext();
    }
    Digest actual = Digest.soFar(whole);
    if (!actual.equals(file.digest())) {
      Files.deleteIfExists(indexFile);
      throw new DamagedFileException(
          "assembled file '%s' has digest %s, its manifest says %s"
              .formatted(file.name(), actual, file.digest()));
    }
    force();
    channel.close();
    IndexFiles.write(target.index(), new ChunkIndex(followed.chunks(), prefixes));
    DurableFiles.publish(data, target.blob());
    Files.deleteIfExists(indexFile);
  }

  /** Deletes the downloaded data. Has no effect after {@link #commit}. */
  public void discard() throws IOException {
    close();
    Files.deleteIfExists(indexFile);
    Files.deleteIfExists(data);
  }

  /** Keeps the data for a later attempt. A concurrent {@link #writeRange} fails. */
  @Override
  public void close() throws IOException {
    channel.close();
  }

  private void hash(MessageDigest sha256, Chunk chunk) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    long end = chunk.offset() + chunk.length();
    for (long at = chunk.offset(); at < end; at += READ_BYTES) {
      buffer.clear().limit((int) Math.min(READ_BYTES, end - at));
      readFully(buffer, at);
      for (int from = 0; from < buffer.limit(); from += HASH_BYTES) {
        sha256.update(buffer.array(), from, Math.min(HASH_BYTES, buffer.limit() - from));
      }
    }
  }

  private void readFully(ByteBuffer buffer, long from) throws IOException {
    if (!FilePieces.read(channel, buffer, from)) {
      throw new IOException(data + " became shorter while it was read");
    }
  }
}
