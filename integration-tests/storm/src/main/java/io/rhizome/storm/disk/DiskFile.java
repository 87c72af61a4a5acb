// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.disk;

import io.rhizome.storm.jvm.Host;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Keeps the means to undo the changes of one file since it was last synced. */
final class DiskFile {
  private final VirtualDisk disk;
  private final List<Change> unsynced = new ArrayList<>();
  private long modifiedNanos = Host.current().wallNanos();

  /** The start of the part of the file that has no blocks yet, so that a write there needs room. */
  private long holeStart = Long.MAX_VALUE;

  /** A write or a new size: the range that it changed, and what the file had before. */
  private record Change(long position, long length, ByteBuffer oldBytes, long oldSize) {}

  DiskFile(VirtualDisk disk) {
    this.disk = disk;
  }

  FileTime modified() {
    return FileTime.from(modifiedNanos, TimeUnit.NANOSECONDS);
  }

  /** Checks and records a write that is about to happen. */
  void beforeWrite(Path path, long size, long position, long length) throws IOException {
    disk.requireRoom(Math.min(size, holeStart), position + length);
    holeStart = Math.max(holeStart, position + length);
    record(path, size, position, length);
  }

  /** Checks and records a change of the size. A file that grows so has a hole, which is free. */
  void beforeResize(Path path, long size, long newSize) throws IOException {
    disk.requireRoom(size, size);
    holeStart = Math.min(holeStart, Math.min(size, newSize));
    record(path, size, Math.min(size, newSize), Math.max(0, size - newSize));
  }

  private void record(Path path, long size, long position, long length) throws IOException {
    ByteBuffer old = ByteBuffer.allocate((int) Math.max(0, Math.min(length, size - position)));
    if (old.hasRemaining() && Files.exists(path)) {
      try (RandomAccessFile in = new RandomAccessFile(path.toFile(), "r")) {
        in.seek(position);
        old.limit(Math.max(0, in.read(old.array())));
      }
    }
    unsynced.add(new Change(position, length, old, size));
    modifiedNanos = Host.current().wallNanos();
  }

  void sync() {
    unsynced.clear();
  }

  /** Keeps the first few changes, perhaps a part of the next, and undoes the rest. */
  boolean loseUnsynced(Path path, Random random) throws IOException {
    if (unsynced.isEmpty()) {
      return false;
    }
    int kept = random.nextBoolean() ? 0 : random.nextInt(unsynced.size());
    try (RandomAccessFile file = DiskHooks.openUnwatched(path)) {
      for (int i = unsynced.size() - 1; i >= kept; i--) {
        Change change = unsynced.get(i);
        boolean torn = i == kept && change.length > 0 && random.nextBoolean();
        undo(file, change, torn ? random.nextLong(change.length) : 0);
      }
    }
    unsynced.clear();
    return true;
  }

  private static void undo(RandomAccessFile file, Change change, long keptBytes)
      throws IOException {
    boolean truncated = file.length() < change.oldSize;
    int from = truncated ? 0 : (int) Math.min(keptBytes, change.oldBytes.limit());
    file.setLength(Math.max(change.oldSize, keptBytes == 0 ? 0 : change.position + keptBytes));
    file.seek(change.position + from);
    file.getChannel().write(change.oldBytes.position(from));
  }
}
