// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import java.io.FileDescriptor;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records each file's content at its last force, to restore it on a simulated power failure. Real
 * forces are skipped for speed. Directory entries count as forced immediately.
 */
final class VirtualDisks {
  private static @Nullable VirtualDisks current;

  private final Map<Object, Path> open = new WeakHashMap<>();
  private final Map<Path, byte[]> forced = new TreeMap<>();
  private final Set<Path> full = new TreeSet<>();

  VirtualDisks() {
    current = this;
  }

  static VirtualDisks current() {
    VirtualDisks disks = current;
    if (disks == null) {
      throw new IllegalStateException("there are no disks yet");
    }
    return disks;
  }

  FileChannel open(Path file, OpenOption... options) throws IOException {
    opening(file);
    FileChannel channel = FileChannel.open(file, options);
    open.put(channel, file);
    return channel;
  }

  /** A recreated file does not inherit the forced content of its predecessor. */
  void opening(Path file) {
    if (!Files.exists(file)) {
      forced.remove(file);
    }
  }

  void opened(FileDescriptor descriptor, Path file) {
    open.put(descriptor, file);
  }

  /** A channel or a descriptor. */
  void force(Object channel) throws IOException {
    Path file = open.get(channel);
    if (file == null) {
      throw new IOException("forced, but never seen opened: " + channel);
    }
    if (Files.isRegularFile(file)) {
      forced.put(file, Files.readAllBytes(file));
    }
  }

  Path move(Path from, Path to, CopyOption... options) throws IOException {
    Files.move(from, to, options);
    byte[] bytes = forced.remove(from);
    if (bytes != null) {
      forced.put(to, bytes);
    }
    return to;
  }

  /** The disk with that directory has no room from now on. */
  void fill(Path directory) {
    full.add(directory);
  }

  void makeRoom(Path directory) {
    full.remove(directory);
  }

  boolean isFull(Path directory) {
    return full.contains(directory);
  }

  long usableSpace(Path directory) {
    return isFull(directory) ? 0 : Long.MAX_VALUE;
  }

  /** Loses some or all unforced data. The writing process must be dead. */
  void failPower(Path directory, Random random) throws IOException {
    for (Path file : files(directory)) {
      byte[] before = forced.get(file);
      byte[] now = Files.readAllBytes(file);
      if (before == null) {
        if (random.nextBoolean()) {
          Files.write(file, new byte[random.nextBoolean() ? 0 : now.length]);
        }
      } else if (random.nextInt(4) > 0) {
        Files.write(file, random.nextBoolean() ? before : torn(before, now, random));
      }
    }
  }

  /** All that was not forced is lost. */
  void forgetUnforced(Path directory) throws IOException {
    for (Path file : files(directory)) {
      Files.write(file, forced.getOrDefault(file, new byte[0]));
    }
  }

  /** Keeps only a prefix of the changed bytes. */
  private static byte[] torn(byte[] before, byte[] now, Random random) {
    int first = Arrays.mismatch(before, now);
    if (first < 0 || first >= now.length) {
      return before;
    }
    byte[] torn = Arrays.copyOf(before, Math.max(before.length, now.length));
    int changed = Math.min(4096, now.length - first);
    System.arraycopy(now, first, torn, first, random.nextInt(changed + 1));
    return torn;
  }

  /** The disk is replaced by an empty one. */
  void lose(Path directory) throws IOException {
    for (Path file : files(directory)) {
      Files.delete(file);
      forced.remove(file);
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }
}
