// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.disk;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Checks the disk space of a voter's log. On a full disk, the log takes room from a reserve, so
 * that keys can still be deleted and nodes revoked. Thread-safe; blocks on disk.
 */
public record LogSpace(Path directory, Reserve reserve) {
  /** Atomix begins a segment only if there is room for three, of 1 MiB each. */
  private static final long ENTRY_BYTES = 4 << 20;

  /** The size of a reserve. It works twice, even if another program takes all that was released. */
  public static final long RESERVE_BYTES = 2 * ENTRY_BYTES + (256 << 10);

  /** Additions stop at this much free space, well before they would use up the reserve. */
  private static final long ADDITION_BYTES = 16 << 20;

  /** Space that is held on the disk of the log. */
  @FunctionalInterface
  public interface Reserve {
    Reserve NONE = bytes -> {};

    /** Frees so many bytes, or all that are left. */
    void release(long bytes) throws IOException;
  }

  /** Throws if another entry might be written only in part, even with the reserve. */
  public void requireForEntry() throws IOException {
    long free = freeBytes();
    if (free < ENTRY_BYTES) {
      reserve.release(ENTRY_BYTES - free);
      require(ENTRY_BYTES, "make room, and the voter resumes automatically");
    }
  }

  /** Throws if the room that is left must be kept for deletions. */
  public void requireForAddition() throws IOException {
    require(
        ADDITION_BYTES,
        "make room; until then, keys and documents can be changed or deleted, but not created");
  }

  private void require(long bytes, String remedy) throws IOException {
    long free = freeBytes();
    if (free < bytes) {
      throw new IOException(
          "%d bytes are free for %s, %d are needed: %s".formatted(free, directory, bytes, remedy));
    }
  }

  private long freeBytes() {
    return directory.toFile().getUsableSpace();
  }
}
