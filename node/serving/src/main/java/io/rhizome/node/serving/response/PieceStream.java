// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A body that is made piece by piece, as it is read. Not thread-safe. */
public abstract class PieceStream extends InputStream {
  private final int memoryBytes;
  private ByteBuffer piece = ByteBuffer.allocate(0);

  /** Creates a body that is made from this much memory. */
  protected PieceStream(int memoryBytes) {
    this.memoryBytes = memoryBytes;
  }

  /** Returns the next piece, which may be empty; null at the end. */
  protected abstract byte @Nullable [] nextPiece() throws IOException;

  /** The body's length is not known yet, so this is the {@linkplain Response#size size}. */
  @Override
  public final int available() {
    return memoryBytes;
  }

  @Override
  public final int read() throws IOException {
    return fill() ? piece.get() & 0xff : -1;
  }

  @Override
  public final int read(byte[] into, int offset, int length) throws IOException {
    if (length > 0 && !fill()) {
      return -1;
    }
    int count = Math.min(length, piece.remaining());
    piece.get(into, offset, count);
    return count;
  }

  private boolean fill() throws IOException {
    while (!piece.hasRemaining()) {
      byte[] next = nextPiece();
      if (next == null) {
        return false;
      }
      piece = ByteBuffer.wrap(next);
    }
    return true;
  }
}
