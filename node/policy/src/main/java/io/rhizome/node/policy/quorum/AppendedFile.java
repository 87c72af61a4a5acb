// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import com.google.protobuf.ByteString;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A state file to which bytes are appended at a cost that does not depend on its size.
 *
 * <p>After a save, the file NAME has the plain content. After an append it is a {@link Head}, and
 * earlier bytes are in the parts NAME-0, NAME-1 and so on. A part is written before the head that
 * counts it, so a crash leaves the old content or the new. If any part is lost, all content is, so
 * no older state comes back. Once the content has doubled, the owner must save it anew.
 *
 * <p>Only one thread at a time may write.
 */
record AppendedFile(StateDirectory directory, String name, StateFormat<byte[]> format)
    implements ImageFile {
  /** Begins a head. No copy of policy begins so, and earlier releases take it for damage. */
  private static final int HEAD = -2;

  private static final int HEADER_BYTES = 3 * Integer.BYTES;

  /** Each append rewrites the tail. A longer one becomes a part. */
  private static final int MAX_TAIL_BYTES = 8 << 10;

  /**
   * The end of the content.
   *
   * @param parts the number of parts before the tail
   * @param roomBytes how much more may be appended
   */
  private record Head(int parts, int roomBytes, ByteString tail) {
    static Head decode(byte[] content) {
      ByteBuffer in = ByteBuffer.wrap(content);
      return content.length >= HEADER_BYTES && in.getInt() == HEAD
          ? new Head(in.getInt(), in.getInt(), ByteString.copyFrom(in))
          : new Head(0, content.length, ByteString.copyFrom(content));
    }

    byte[] encode() {
      return ByteBuffer.allocate(HEADER_BYTES + tail.size())
          .putInt(HEAD)
          .putInt(parts)
          .putInt(roomBytes)
          .put(tail.toByteArray())
          .array();
    }
  }

  private StateFile<byte[]> file() {
    return directory.file(name, format);
  }

  private StateFile<byte[]> part(int number) {
    return directory.file(name + "-" + number, format);
  }

  @Override
  public Optional<byte[]> load() {
    return file().read().map(Head::decode).flatMap(this::joinParts);
  }

  private Optional<byte[]> joinParts(Head head) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (int number = 0; number < head.parts(); number++) {
      Optional<byte[]> bytes = part(number).read();
      if (bytes.isEmpty()) {
        return Optional.empty();
      }
      content.writeBytes(bytes.get());
    }
    content.writeBytes(head.tail().toByteArray());
    return Optional.of(content.toByteArray());
  }

  @Override
  public void save(byte[] encoded) throws IOException {
    file().write(encoded);
    for (String other : directory.names()) {
      if (other.matches(name + "-[0-9]+")) {
        directory.file(other, format).delete();
      }
    }
  }

  @Override
  public boolean append(byte[] more) throws IOException {
    Head head;
    try {
      head = file().read().map(Head::decode).orElse(null);
    } catch (UncheckedIOException e) {
      return false; // A save replaces the file, or reports why it cannot.
    }
    if (head == null || more.length > head.roomBytes()) {
      return false;
    }
    int parts = head.parts();
    ByteString tail = head.tail().concat(ByteString.copyFrom(more));
    if (tail.size() > MAX_TAIL_BYTES) {
      part(parts++).write(tail.toByteArray());
      tail = ByteString.EMPTY;
    }
    file().write(new Head(parts, head.roomBytes() - more.length, tail).encode());
    return true;
  }
}
