// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.store.Chunk;
import io.rhizome.store.Digest;

/**
 * A range within one chunk of a file.
 *
 * @param position the chunk's position in the file's index; -1 if it is unknown
 * @param offset the start of the range within the chunk
 * @param verified true if the sender must verify the chunk before it sends the first range
 */
public record ChunkRange(
    Digest file, Chunk chunk, int position, int offset, int length, boolean verified) {
  /** All of a chunk whose position is unknown, verified by its sender. */
  public static ChunkRange whole(Digest file, Chunk chunk) {
    return new ChunkRange(file, chunk, -1, 0, chunk.length(), true);
  }
}
