// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A memory-limited control group (cgroup v1 or v2). */
public final class MemoryLimit implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final String PROCESSES = "cgroup.procs";

  private final Path group;

  private MemoryLimit(Path group) {
    this.group = group;
  }

  /** The reason why this process cannot limit memory; empty if it can. */
  public static Optional<String> missing() {
    try {
      of(1L << 30).close();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("control groups cannot be made here: " + e);
    }
  }

  /** Creates an empty group. */
  public static MemoryLimit of(long bytes) throws IOException {
    Path first = ROOT.resolve("memory");
    boolean isFirst = Files.isDirectory(first);
    String name = "rhizome-bench-" + ProcessHandle.current().pid();
    Path group = Files.createDirectory((isFirst ? first : ROOT).resolve(name));
    MemoryLimit limit = new MemoryLimit(group);
    try {
      Files.writeString(
          group.resolve(isFirst ? "memory.limit_in_bytes" : "memory.max"), Long.toString(bytes));
      return limit;
    } catch (IOException e) {
      limit.close();
      throw e;
    }
  }

  /** Returns a command prefix that runs a process in the group. */
  public List<String> command() {
    String join = "echo $$ > '" + group.resolve(PROCESSES) + "' && exec \"$@\"";
    return List.of("sh", "-c", join, "sh");
  }

  /** Removes the group, whose processes must have ended. */
  @Override
  public void close() {
    try {
      Files.delete(group);
    } catch (IOException e) {
      throw new UncheckedIOException("the control group " + group, e);
    }
  }
}
