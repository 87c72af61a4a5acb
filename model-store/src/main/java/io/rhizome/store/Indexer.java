// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;

/** Builds a file's chunk index and its digest incrementally. Not thread-safe. */
final class Indexer {
  private final Chunker chunker = new Chunker();
  private final MessageDigest sha256 = Digest.newSha256();
  private final MessageDigest whole = Digest.newSha256();
  private final List<Chunk> chunks = new ArrayList<>();
  private final List<Digest> prefixes = new ArrayList<>();
  private long offset;
  private int length;

  /** Adds the buffer's remaining bytes without changing its position. */
  void addBytes(ByteBuffer bytes) {
    ByteBuffer rest = bytes.duplicate();
    while (rest.hasRemaining()) {
      ByteBuffer piece = rest.duplicate();
      boolean ends = chunker.scanToBoundary(rest);
      piece.limit(rest.position());
      length += piece.remaining();
      whole.update(piece.duplicate());
      sha256.update(piece);
      if (ends) {
        endChunk();
      }
    }
  }

  /** The digest of all bytes that were added. */
  Digest digest() {
    return Digest.soFar(whole);
  }

  /** Completes the index after the last bytes. */
  ChunkIndex end() {
    if (length > 0) {
      endChunk();
    }
    return new ChunkIndex(chunks, prefixes);
  }

  private void endChunk() {
    chunks.add(new Chunk(offset, length, Digest.of(sha256.digest())));
    prefixes.add(digest());
    offset += length;
    length = 0;
  }
}
