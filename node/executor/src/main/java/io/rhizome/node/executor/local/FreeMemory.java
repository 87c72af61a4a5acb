// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Reports the memory available to this process: Linux's available memory, capped by cgroup limits.
 * The kernel kills a process that exceeds it.
 */
public final class FreeMemory {
  private static final long UNLIMITED = Long.MAX_VALUE;
  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");
  private static final Pattern SPACE = Pattern.compile("\\s+");

  /** A model needs an extra tenth of its file size, and relatively more if it is small. */
  private static final long OVERHEAD_DIVISOR = 10;

  private static final long SMALL_MODEL_BYTES = 32 << 20;

  private static final int RESERVE_DIVISOR = 3;

  /** The divisor of the share of the reserve that stays free however full the heap is. */
  private static final int LEAST_RESERVE_DIVISOR = 4;

  /** Above {@code memory.high}, the kernel slows a process down until it is of no use. */
  private static final GroupNames VERSION_2 =
      new GroupNames(List.of("memory.max", "memory.high"), "memory.current", "file", "shmem");

  /** Like the usage, the totals include child groups. */
  private static final GroupNames VERSION_1 =
      new GroupNames(
          List.of("memory.limit_in_bytes"), "memory.usage_in_bytes", "total_cache", "total_shmem");

  /** The names of a cgroup's files, and of two keys in its {@code memory.stat}. */
  private record GroupNames(List<String> limits, String usage, String cache, String shared) {}

  private final Path proc;
  private final Path groups;

  /** Reads {@code /proc} and {@code /sys/fs/cgroup}. */
  public FreeMemory() {
    this(Path.of("/proc"), Path.of("/sys/fs/cgroup"));
  }

  FreeMemory(Path proc, Path groups) {
    this.proc = proc;
    this.groups = groups;
  }

  /**
   * Returns the free memory that models must leave to requests: as much as the heap may still grow,
   * and half a heap for buffers and running models. A small machine gives a third of its memory to
   * all that, so that it can hold models too.
   *
   * @param usedHeapBytes the part that is already taken
   */
  long reserveBytes(long maxHeapBytes, long usedHeapBytes) {
    long total = totalBytes();
    long all = Math.min(maxHeapBytes + maxHeapBytes / 2, total / RESERVE_DIVISOR);
    // If memory is not measured, the used heap is not part of any measurement.
    return total == UNLIMITED ? all : Math.max(all / LEAST_RESERVE_DIVISOR, all - usedHeapBytes);
  }

  /**
   * Returns the bytes that must be freed before a model may load; 0 or less if it fits. If
   * evictions cannot keep the whole reserve, a model may take half of it. A tiny one may take more.
   */
  long lackingBytes(Manifest model, long reserveBytes) {
    long needed = estimate(model);
    return needed + Math.min(needed, reserveBytes / 2) - bytes();
  }

  /** Fails with {@code OUT_OF_MEMORY} if the model does not fit. */
  void requireFor(Manifest model, long reserveBytes) throws InferenceException {
    if (lackingBytes(model, reserveBytes) > 0) {
      long needed = estimate(model);
      throw new InferenceException(
          Code.OUT_OF_MEMORY,
          "model '%s' takes about %d MiB of memory and requests need %d MiB, but this machine or its control group has %d MiB left; %sunload another model, or load it on a larger node"
              .formatted(
                  model.name(),
                  needed >> 20,
                  Math.min(needed, reserveBytes / 2) >> 20,
                  bytes() >> 20,
                  GgufOptions.isGguf(model)
                      ? "lower its parameter 'context' or 'parallel', "
                      : ""));
    }
  }

  /** Estimates a model's memory from its file sizes and, for GGUF, its context. */
  static long estimate(Manifest model) {
    long files = fileBytes(model);
    return files
        + Math.max(files / OVERHEAD_DIVISOR, Math.min(files, SMALL_MODEL_BYTES))
        + GgufOptions.runtimeBytes(model);
  }

  static long fileBytes(Manifest model) {
    return model.files().stream().mapToLong(Manifest.File::bytes).sum();
  }

  /** Returns this process's anonymous resident memory in bytes, or 0 if unknown. */
  long usedBytes() {
    return value(lines(proc.resolve("self/status")), "RssAnon:").orElse(0) << 10;
  }

  /** Returns the bytes that are neither available nor this process's, or 0 if unknown. */
  public long otherProgramsBytes() {
    long total = totalBytes();
    return total == UNLIMITED ? 0 : Math.max(0, total - bytes() - usedBytes());
  }

  /** Returns the available bytes, or {@link Long#MAX_VALUE} if unknown. */
  public long bytes() {
    return least("MemAvailable:", true);
  }

  /**
   * Returns the bytes of the machine or the tightest cgroup, or {@link Long#MAX_VALUE} if unknown.
   */
  public long totalBytes() {
    return least("MemTotal:", false);
  }

  private long least(String machineKey, boolean lessUsed) {
    OptionalLong kib = value(lines(proc.resolve("meminfo")), machineKey);
    long least = kib.isEmpty() ? UNLIMITED : kib.getAsLong() << 10;
    for (String line : lines(proc.resolve("self/cgroup"))) {
      String[] parts = line.split(":", 3);
      if (parts.length == 3 && parts[1].isEmpty()) {
        least = Math.min(least, left(groups, parts[2], VERSION_2, lessUsed));
      } else if (parts.length == 3 && List.of(parts[1].split(",")).contains("memory")) {
        least = Math.min(least, left(groups.resolve("memory"), parts[2], VERSION_1, lessUsed));
      }
    }
    return least;
  }

  /**
   * Returns the smallest limit or headroom of a cgroup and its ancestors. The page cache counts as
   * free.
   */
  private static long left(Path root, String group, GroupNames names, boolean lessUsed) {
    long least = UNLIMITED;
    Path end = root.resolve(group.substring(1)).normalize();
    // In a container, the path may belong to another cgroup namespace. Use only the root then.
    for (Path at = Files.isDirectory(end) ? end : root;
        at != null && at.startsWith(root);
        at = at.getParent()) {
      long most = UNLIMITED;
      for (String limit : names.limits()) {
        most = Math.min(most, number(at.resolve(limit)));
      }
      if (!lessUsed) {
        least = Math.min(least, most);
      } else if (most != UNLIMITED) {
        List<String> use = lines(at.resolve("memory.stat"));
        long freeable = value(use, names.cache()).orElse(0) - value(use, names.shared()).orElse(0);
        least = Math.min(least, Math.max(0, most - number(at.resolve(names.usage())) + freeable));
      }
    }
    return least;
  }

  /** The only number in a file; {@link #UNLIMITED} for none. */
  private static long number(Path file) {
    return lines(file).stream()
        .filter(line -> NUMBER.matcher(line).matches())
        .map(Long::valueOf)
        .findFirst()
        .orElse(UNLIMITED);
  }

  /** Returns the number of a key, from lines of the form {@code key number}. */
  private static OptionalLong value(List<String> lines, String key) {
    for (String line : lines) {
      if (line.startsWith(key)) {
        String[] words = SPACE.split(line, -1);
        if (words.length > 1 && words[0].equals(key) && NUMBER.matcher(words[1]).matches()) {
          return OptionalLong.of(Long.parseLong(words[1]));
        }
      }
    }
    return OptionalLong.empty();
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException | RuntimeException e) {
      return List.of();
    }
  }
}
