// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

/**
 * The place of a chunk in a stored file.
 *
 * @param file the file's digest
 * @param offset where the chunk starts in it, in bytes
 */
public record StoredChunk(Digest file, long offset) {
  /** Returns the chunk at this place that has the same content as another. */
  public Chunk copyOf(Chunk other) {
    return new Chunk(offset, other.length(), other.digest());
  }
}
