// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.store.Chunk;
import io.rhizome.store.PartialFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Writes the answer to one request for a range, unless the request is cancelled. A late answer
 * could otherwise overwrite a chunk that another peer has sent, and that is verified. Thread-safe.
 */
final class RangeWriter {
  private final PartialFile partial;
  private final Chunk chunk;
  private final int offset;
  private boolean cancelled;

  RangeWriter(PartialFile partial, Chunk chunk, int offset) {
    this.partial = partial;
    this.chunk = chunk;
    this.offset = offset;
  }

  synchronized void write(ByteBuffer bytes) throws IOException {
    if (!cancelled) {
      partial.writeRange(chunk, offset, bytes);
    }
  }

  /** Waits for a write that has begun, and prevents later ones. */
  synchronized void cancel() {
    cancelled = true;
  }
}
