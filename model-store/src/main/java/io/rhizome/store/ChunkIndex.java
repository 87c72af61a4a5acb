// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The contiguous chunks of a file, used for transfer. The index is untrusted: the digest in the
 * signed manifest is authoritative, so a wrong index only costs time.
 *
 * @param chunks in order from offset 0; empty for an empty file
 * @param prefixes for each chunk, the SHA-256 of the file up to the chunk's end. They let one pass
 *     verify both the chunks and the file. An index from a peer may lack them.
 */
public record ChunkIndex(List<Chunk> chunks, List<Digest> prefixes) {
  private static final int ENTRY_BYTES = Integer.BYTES + Digest.BYTES;

  public ChunkIndex {
    chunks = List.copyOf(chunks);
    prefixes = List.copyOf(prefixes);
    if (!prefixes.isEmpty() && prefixes.size() != chunks.size()) {
      throw new IllegalArgumentException(
          "%d chunks cannot have %d prefix digests".formatted(chunks.size(), prefixes.size()));
    }
    long end = 0;
    for (Chunk chunk : chunks) {
      if (chunk.offset() != end) {
        throw new IllegalArgumentException(
            "chunk at offset %d must start at %d".formatted(chunk.offset(), end));
      }
      end += chunk.length();
    }
  }

  /** Creates an index without prefix digests. */
  public ChunkIndex(List<Chunk> chunks) {
    this(chunks, List.of());
  }

  boolean hasPrefixes() {
    return prefixes.size() == chunks.size();
  }

  /** Size of the file in bytes. */
  public long bytes() {
    return chunks.isEmpty()
        ? 0
        : chunks.get(chunks.size() - 1).offset() + chunks.get(chunks.size() - 1).length();
  }

  /**
   * Encodes the index for disk and wire: each chunk's length (4 bytes, big-endian) and digest, then
   * the prefix digests.
   */
  public byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(chunks.size() * ENTRY_BYTES + prefixes.size() * Digest.BYTES);
    chunks.forEach(chunk -> out.putInt(chunk.length()).put(chunk.digest().bytes()));
    prefixes.forEach(prefix -> out.put(prefix.bytes()));
    return out.array();
  }

  /**
   * Decodes an index.
   *
   * @throws IllegalArgumentException if it is malformed or does not match the file size
   */
  public static ChunkIndex parse(byte[] encoded, long fileBytes) {
    List<Chunk> chunks = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(encoded);
    long offset = 0;
    while (offset < fileBytes
        && in.remaining() >= ENTRY_BYTES
        && chunks.size() < maxChunks(fileBytes)) {
      int length = in.getInt();
      chunks.add(new Chunk(offset, length, readDigest(in)));
      offset += length;
    }
    if (in.hasRemaining() && in.remaining() != chunks.size() * Digest.BYTES) {
      throw new IllegalArgumentException(
          "a chunk index of a file of %d bytes cannot have %d bytes"
              .formatted(fileBytes, encoded.length));
    }
    if (offset != fileBytes) {
      throw new IllegalArgumentException(
          "its chunks have %d bytes, the file has %d".formatted(offset, fileBytes));
    }
    List<Digest> prefixes = new ArrayList<>();
    while (in.hasRemaining()) {
      prefixes.add(readDigest(in));
    }
    return new ChunkIndex(chunks, prefixes);
  }

  private static Digest readDigest(ByteBuffer in) {
    byte[] digest = new byte[Digest.BYTES];
    in.get(digest);
    return Digest.of(digest);
  }

  /** The maximum encoded size for a file. */
  public static int maxEncodedBytes(long fileBytes) {
    return Math.toIntExact(maxChunks(fileBytes) * (ENTRY_BYTES + Digest.BYTES));
  }

  /** Only the last chunk may be undersized. */
  private static long maxChunks(long fileBytes) {
    return fileBytes / Chunker.MIN_BYTES + 1;
  }
}
