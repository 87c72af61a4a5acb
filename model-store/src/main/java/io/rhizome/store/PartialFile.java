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
import java.util.BitSet;
import java.util.Optional;

/**
 * A file whose chunks are downloaded in any order. It survives restarts: existing chunks are
 * verified against the index and kept. The file is invisible in the store until {@link #commit}.
 *
 * <p>Only {@link #write} may be called concurrently. Blocks on disk.
 */
public final class PartialFile implements AutoCloseable {
  private static final int READ_BYTES = 1 << 18;

  private final Manifest.File file;
  private final Path data;
  private final Path indexFile;
  private final BlobPaths target;
  private final FileChannel channel;
  private MessageDigest whole = Digest.newSha256();
  private long digested;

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
   * @return the positions of the chunks that are already present
   */
  public BitSet useIndex(ChunkIndex index) throws IOException {
    if (index.bytes() != file.bytes()) {
      throw new IllegalArgumentException(
          "an index of %d bytes for a file of %d".formatted(index.bytes(), file.bytes()));
    }
    IndexFiles.write(indexFile, index);
    restart();
    BitSet here = new BitSet(index.chunks().size());
    ByteBuffer buffer = ByteBuffer.allocate(Chunker.MAX_BYTES);
    long size = channel.size();
    for (int i = 0; i < index.chunks().size(); i++) {
      Chunk chunk = index.chunks().get(i);
      if (chunk.offset() + chunk.length() <= size) {
        buffer.clear().limit(chunk.length());
        readFully(buffer, chunk.offset());
        here.set(i, Digest.sha256(buffer.flip()).equals(chunk.digest()));
      }
    }
    return here;
  }

  /**
   * Verifies a chunk and writes it at its offset.
   *
   * @return false, without writing, if the length or digest does not match
   */
  public boolean write(Chunk chunk, ByteBuffer bytes) throws IOException {
    if (bytes.remaining() != chunk.length() || !Digest.sha256(bytes).equals(chunk.digest())) {
      return false;
    }
    long at = chunk.offset();
    try {
      while (bytes.hasRemaining()) {
        at += channel.write(bytes, at);
      }
    } catch (IOException e) {
      throw DurableFiles.cannot("write", data, e);
    }
    return true;
  }

  /**
   * Hashes the file up to {@code end} and forces it to disk, to shorten {@link #commit}. All chunks
   * before {@code end} must have been written.
   */
  public void checkpoint(long end) throws IOException {
    digest(end);
    force();
  }

  /**
   * Verifies the whole file, forces it to disk and makes it visible.
   *
   * @throws DamagedFileException if the digest does not match; the wrong index is deleted, and the
   *     data is kept to be checked against the next index
   */
  public void commit(ChunkIndex followed) throws IOException {
    channel.truncate(file.bytes());
    digest(file.bytes());
    Digest actual = Digest.of(whole.digest());
    restart();
    if (!actual.equals(file.digest())) {
      Files.deleteIfExists(indexFile);
      throw new DamagedFileException(
          "assembled file '%s' has digest %s, its manifest says %s"
              .formatted(file.name(), actual, file.digest()));
    }
    force();
    channel.close();
    IndexFiles.write(target.index(), followed);
    DurableFiles.publish(data, target.blob());
    Files.deleteIfExists(indexFile);
  }

  /** Deletes the downloaded data. Has no effect after {@link #commit}. */
  public void discard() throws IOException {
    close();
    Files.deleteIfExists(indexFile);
    Files.deleteIfExists(data);
  }

  /** Keeps the data for a later attempt. A concurrent {@link #write} fails. */
  @Override
  public void close() throws IOException {
    channel.close();
  }

  private void restart() {
    whole = Digest.newSha256();
    digested = 0;
  }

  private void digest(long end) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    while (digested < end) {
      buffer.clear().limit((int) Math.min(READ_BYTES, end - digested));
      readFully(buffer, digested);
      digested += buffer.flip().remaining();
      whole.update(buffer);
    }
  }

  private void force() throws IOException {
    try {
      channel.force(true);
    } catch (IOException e) {
      throw DurableFiles.cannot("force", data, e);
    }
  }

  private void readFully(ByteBuffer buffer, long from) throws IOException {
    long at = from;
    while (buffer.hasRemaining()) {
      int read = channel.read(buffer, at);
      if (read < 0) {
        throw new IOException(data + " became shorter while it was read");
      }
      at += read;
    }
  }
}
