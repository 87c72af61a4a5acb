// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;
import javax.imageio.stream.ImageInputStreamImpl;

/**
 * An ImageIO stream over a buffer. ImageIO's own streams would copy the bytes to memory or a file.
 */
final class BufferImageInputStream extends ImageInputStreamImpl {
  private final ByteBuffer bytes;
  private final Runnable beforeRead;

  /** Calls {@code beforeRead} at each read, so that it can stop a decoder by throwing. */
  BufferImageInputStream(ByteBuffer bytes, Runnable beforeRead) {
    this.beforeRead = beforeRead;
    this.bytes = bytes.slice();
  }

  @Override
  public int read() {
    beforeRead.run();
    bitOffset = 0;
    return streamPos < bytes.limit() ? bytes.get((int) streamPos++) & 0xff : -1;
  }

  @Override
  public int read(byte[] into, int offset, int length) {
    beforeRead.run();
    bitOffset = 0;
    int count = (int) Math.min(length, bytes.limit() - streamPos);
    if (count <= 0) {
      return length == 0 ? 0 : -1;
    }
    bytes.get((int) streamPos, into, offset, count);
    streamPos += count;
    return count;
  }

  @Override
  public long length() {
    return bytes.limit();
  }
}
