// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.download;

import io.rhizome.store.Chunk;
import io.rhizome.store.Digest;

/**
 * A range within one chunk of a file.
 *
 * @param position the chunk's position in the file's index; -1 if it is unknown
 * @param offset the start of the range within the chunk
 */
public record ChunkRange(Digest file, Chunk chunk, int position, int offset, int length) {
  /** All of a chunk whose position is unknown. */
  public static ChunkRange whole(Digest file, Chunk chunk) {
    return new ChunkRange(file, chunk, -1, 0, chunk.length());
  }
}
